// sim/etcd/import/import_oracle.h: checks a cluster that has started on etcd's data directories.
//
// All members serve one state, which has every write that etcd acknowledged, under etcd's IDs. Later writes are kept. etcd's files stay
// complete, and etcd can start on a directory only if it finds them there. The import rejects no sound database, and refuses for good
// only if no majority confirms a database, or if a file is damaged that no other member can replace.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/kv.pb.h"
#include "io/sim/volume.h"
#include "sim/etcd/import/stopped_etcd.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

class ImportOracle {
 public:
  static constexpr std::string_view kName = "import";
  // New keys begin with this, and are written once each.
  static constexpr std::string_view kNewKeyPrefix = "n";

  // Both outlive it.
  ImportOracle(const StoppedEtcd& etcd, Findings& findings) : etcd_(etcd), findings_(findings) {}

  void on_acknowledged(const std::string& key) { acknowledged_.insert(key); }
  // The response to a Range of all keys. A linearizable one began after all acknowledgements so far.
  void on_range(std::uint32_t member, const etcdserverpb::RangeResponse& response, bool is_linearizable);
  // `may_have_changed` is false while some voter has not yet been started in etcd's place.
  void on_files(std::uint32_t member, const std::vector<io::sim::FileStanding>& files, bool may_have_changed);
  // A member has logged that the import discards the database of this member.
  void on_rejected(std::uint32_t member);
  // A bit has flipped in a file other than etcd's database.
  void on_file_damaged() { has_damaged_file_ = true; }
  // The member has stopped with an error that blames its data. Returns whether its operator starts it again.
  bool on_refused(std::uint32_t member, const std::string& error);
  // Call it at the end of the run.
  void report_refusal();

  std::uint64_t acknowledged_count() const { return acknowledged_.size(); }

 private:
  void report(std::uint32_t member, const std::string& what);

  const StoppedEtcd& etcd_;
  Findings& findings_;
  std::optional<std::string> imported_;  // the state that a member served first
  std::set<std::string> acknowledged_;
  bool has_damaged_file_ = false;
  bool has_retried_ = false;
  std::string refusal_;  // the first one that was justified and final
};

}  // namespace sim::etcd
