// sim/etcd/import/stopped_etcd.h: draws the data directories of an etcd cluster whose members were killed.
//
// The members share a history of writes, elections and member changes. A majority has all of its committed part. Otherwise each log ends
// anywhere, perhaps in entries of a deposed leader or in a torn record, and each database lags behind its log. One voter's database
// may have diverged from the log.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

inline constexpr base::ClusterId kStoppedCluster{0xc1};
inline base::MemberId stopped_member_id(std::uint32_t member) { return base::MemberId(0xa1 + member); }

// The sizes of a plan that shape the etcd cluster. All are 0 by default.
inline constexpr const char* kEtcdCompacts = "etcd_compacts";  // 1: the history has compactions; ignored with a divergence
inline constexpr const char* kEtcdDivergence = "etcd_divergence";
inline constexpr const char* kEtcdWitnessesLag = "etcd_witnesses_lag";  // 1: perhaps only one other voter has applied the affected write
std::uint64_t size_of(const Plan& plan, const char* name);

enum class EtcdDivergence : std::uint8_t {
  none,
  lost_write,     // the database lacks a put, but has counted it as applied
  changed_value,  // a bit of a value has flipped
  changes_later,  // the same, during the import
};
inline constexpr std::uint64_t kDivergenceCount = 4;

struct DivergedMember {
  std::uint32_t member = 0;
  EtcdDivergence kind = EtcdDivergence::none;
  std::string path;          // the path of its current database
  std::uint64_t offset = 0;  // the offset of the affected value in that file, unless the write is lost
  bool is_outvoted = false;  // a majority of the voters have applied the write, so the import must succeed
};

struct StoppedEtcd {
  using Files = std::map<std::string, std::string>;  // by path
  std::vector<Files> files;                          // by member
  bool has_wal_directory = false;                    // etcd ran with --wal-dir DATA/wal
  std::uint64_t term = 0;                            // the highest of any voter
  // The states that keep every acknowledged write: after the committed entries, or after any that follow them in some voter's log.
  std::set<std::string> valid_states;
  std::optional<DivergedMember> diverged = {};
};

StoppedEtcd draw_stopped_etcd(const Plan& plan);

// `revision 9: k1=v4@7`, from the text of each key in order.
std::string key_text(const std::string& key, const std::string& value, std::int64_t mod_revision);
std::string state_text(std::int64_t revision, const std::string& keys);

}  // namespace sim::etcd
