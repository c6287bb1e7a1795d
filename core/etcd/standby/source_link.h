// core/etcd/standby/source_link.h: keeps the standby equal to its source, over one connection (followed_member.h).
//
// Keys arrive on a watch. Everything else is polled, in rounds:
//
//   identity -> fences -> (snapshot) -> changes -> compaction -> leases -> (hashes -> members) -> users -> rest
//
// continue_after() has that order, with all its branches. The comparison of a promotion is one more round, which starts after the fence is
// in place.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/api/maintenance.pb.h"
#include "core/etcd/standby/change_stream.h"
#include "core/etcd/standby/followed_member.h"
#include "core/etcd/standby/key_comparison.h"
#include "core/etcd/standby/lease_copy.h"
#include "core/etcd/standby/snapshot_copy.h"
#include "core/etcd/standby/source_alarms.h"

namespace etcd::inline lockstep_internal {

// In these phases the source is fenced, or about to be.
inline bool is_fencing_phase(standby::Phase phase) { return phase >= standby::FENCING && phase <= standby::WAITING; }

class SourceLink {
 public:
  SourceLink(Session& session, LinkMemory& memory, const io::Address& endpoint);

  // The standby's phase may have changed.
  void wake();
  // It is loading a snapshot, and will finish even if the source is gone.
  bool is_loading() const { return copy_ && copy_->is_downloaded(); }
  // How long the source should be spared if this session has failed, because of the work that it has wasted there.
  base::Duration rest_after_failure() const;

 private:
  enum class Step : std::uint8_t {
    start,  // of the session, or of another round
    identity,
    fences,
    changes,
    raised_alarm,
    trusted_member,  // no other voter of the source can be compared with it
    compaction,
    leases,
    hashes,
    difference,
    members,
    users,
    copied_users,
  };

  // What a round has found so far.
  struct Round {
    std::uint64_t number = 0;
    bool is_resting = false;
    standby::Phase phase = standby::NONE;  // at its start
    std::uint64_t fence = 0;               // likewise
    std::int64_t revision = 0;             // of the source
    ReleaseBugs bugs;
    bool has_alarms = false;
    etcdserverpb::AlarmResponse alarms;
    bool has_own_nospace = false;  // the source has a NOSPACE alarm with the number of the fence
    bool is_fenced = false;
    KeyComparison::Hashes hashes;
    bool has_other_users = false;
  };

  void continue_after(Step done);
  Then then(Step done);

  void start();
  void check_identity();
  void read_fences();
  std::string judge_fences();
  void load_snapshot();
  void catch_up();
  void fence();
  void compare_hashes();
  void confirm_hash_for_fence();
  std::string difference_text() const;
  void report_difference();
  void read_members();
  void read_users();
  void rest();
  void leave_phase(standby::Phase to, const std::string& abort_reason = {});

  void on_error(const rpc::Status& status);
  void on_call_error(const rpc::Status& status);
  void watch_progress(std::int64_t earlier_source, std::int64_t earlier_lag);
  void restart_with_snapshot();
  void copy(SnapshotCopy::Scope scope, Then next);

  Session& session_;
  LinkMemory& memory_;
  const OnOtherHistory on_other_history_ = [this](const std::string& evidence) { member_.on_other_history(evidence); };
  const Connection::OnStatus on_error_ = [this](const rpc::Status& status) { on_error(status); };
  FollowedMember member_;
  Connection& source_ = member_.connection();
  SourceAlarms alarms_{session_, source_};
  LeaseCopy leases_{session_, source_, on_error_};
  std::optional<ChangeStream> changes_;
  std::optional<KeyComparison> keys_;  // from the first watch on
  std::optional<SnapshotCopy> copy_;
  std::uint64_t confirmed_fence_ = 0;  // for this promotion, a majority has confirmed the standby's hash
  Round round_;
};

}  // namespace etcd
