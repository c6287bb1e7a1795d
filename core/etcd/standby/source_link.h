// core/etcd/standby/source_link.h: keeps the standby equal to its source, over one connection.
//
// Keys arrive on a watch. A heartbeat measures the lag and detects a dead member. Everything else is polled, in rounds:
//
//   identity -> fences -> (snapshot) -> catch up -> compaction -> leases -> (hash -> members) -> users -> rest
//
// The comparison of a promotion is one more round, which starts after the fence is in place.
//
// All responses must come from one member. Before the first round, a majority of the source must confirm that member's revision. It must
// confirm the member's hash before each decision that cannot be undone: to load a snapshot, to report a difference, to fence the source,
// and to stop following.
#pragma once

#include <deque>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/etcd/standby/change_stream.h"
#include "core/etcd/standby/lease_copy.h"
#include "core/etcd/standby/majority_check.h"
#include "core/etcd/standby/snapshot_copy.h"
#include "storage/mvcc/quick_hash.h"

namespace etcd::inline lockstep_internal {

// In these phases the source is fenced, or about to be.
inline bool is_fencing_phase(standby::Phase phase) { return phase >= standby::FENCING && phase <= standby::WAITING; }

// What a leader remembers from one session to the next.
struct LinkMemory {
  base::Instant current_at;  // the standby has all that the source had then
  std::int64_t source_revision = 0;
  base::Instant next_hash_at = {};
  std::size_t failures = 0;  // since the last complete round
  bool needs_snapshot = false;
  bool suspects_other_history = false;  // until a round and a watch have shown the standby's history
  std::string reason_to_stop = {};      // that suspicion was confirmed; the next session commits it
  bool needs_fragments = false;         // they cost etcd much CPU, so the watch asks for them only after a response that was too large
};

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
  using OnAlarms = std::function<void(const etcdserverpb::AlarmResponse&)>;

  void start();
  void on_call_error(const rpc::Status& status);
  void on_error(const rpc::Status& status);
  void read_header(std::function<void(std::int64_t)> then);
  void read_revision(std::function<void(std::int64_t)> then);
  void read_hash(std::function<void(const SourceHash&)> then);
  void confirm(std::optional<SourceHash> hash, MajorityCheck::OnPassed then);
  void if_comparable(Then compare, Then otherwise);
  void confirm_hash(const Then& then);
  void send_heartbeat();
  void beat_later();
  void watch_progress(std::int64_t earlier_source, std::int64_t earlier_lag);
  void restart_with_snapshot();
  void copy(SnapshotCopy::Scope scope, Then then);
  void on_other_history(const std::string& evidence);
  void abort_promotion(const std::string& reason);
  void leave_phase(standby::Phase to, const std::string& abort_reason);

  // The stages of a round.
  void check_identity();
  void check_fences();
  void lift_aborted_fences(OnAlarms then);
  void on_alarms(const etcdserverpb::AlarmResponse& response);
  void set_alarm(etcdserverpb::AlarmRequest::AlarmAction action, etcdserverpb::AlarmType type, std::uint64_t id, Then then);
  void catch_up();
  void fence();
  void follow_compaction();
  void compact(std::int64_t revision, Then then);
  void follow_leases();
  void request_hash();
  void compare_hash(const SourceHash& wanted);
  void on_equal_hash(const SourceHash& hash);
  void on_different_hash(const SourceHash& wanted, std::uint32_t own);
  void follow_users();
  void read_members();
  void wait_for_next_round();

  bool is_promoting() const { return is_fencing_phase(phase_); }
  std::int64_t own_compacted() const;

  Session& session_;
  LinkMemory& memory_;
  const io::Address address_;
  const std::string url_;
  const OnOtherHistory on_other_history_ = [this](const std::string& evidence) { on_other_history(evidence); };
  const Connection::OnStatus on_error_ = [this](const rpc::Status& status) { on_error(status); };
  Connection& source_;
  LeaseCopy leases_{session_, source_, on_error_};
  std::optional<ChangeStream> changes_;
  std::optional<SnapshotCopy> copy_;
  std::optional<mvcc::QuickHash> hash_;
  bool awaits_hash_ = false;    // the source has not sent its hash yet
  base::Duration hash_time_{};  // the duration of the source's last hash, unless a round has ended since
  std::list<MajorityCheck> checks_;
  bool is_confirmed_ = false;          // the session may take data from its member
  bool is_second_look_ = false;        // an earlier session has seen another history, and this one began by confirming its member's hash
  std::uint64_t confirmed_fence_ = 0;  // for this promotion, a majority has confirmed the standby's hash
  Connection::Stream compaction_probe_;
  std::deque<std::pair<base::Instant, std::int64_t>> beats_;  // the source's revisions that the standby has not reached
  bool has_seen_difference_ = false;

  // These fields describe the current round.
  std::uint64_t round_ = 0;
  bool is_resting_ = false;
  standby::Phase phase_ = standby::NONE;
  std::uint64_t fence_ = 0;
  std::int64_t revision_ = 0;  // the revision of the source
  ReleaseBugs bugs_;
  bool has_own_nospace_ = false;  // the source has a NOSPACE alarm with the number of the fence
  bool is_fenced_ = false;
};

}  // namespace etcd
