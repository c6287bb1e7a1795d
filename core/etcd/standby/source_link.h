// core/etcd/standby/source_link.h: keeps the standby equal to its source, over one connection.
//
// Keys arrive on a watch. A heartbeat measures the lag and detects a dead member. Everything else is polled, in rounds:
//
//   identity -> fences -> (snapshot) -> catch up -> compaction -> leases -> (hash -> members) -> users -> rest
//
// The comparison of a promotion is one more round, which starts after the fence is in place.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/etcd/standby/change_stream.h"
#include "core/etcd/standby/lease_copy.h"
#include "core/etcd/standby/snapshot_copy.h"
#include "storage/mvcc/quick_hash.h"

namespace etcd {

// What a leader remembers from one session to the next.
struct LinkMemory {
  base::Instant current_at;  // the standby has all that the source had then
  std::int64_t source_revision = 0;
  base::Instant next_hash_at = {};
  std::size_t failures = 0;  // since the last complete round
  bool needs_snapshot = false;
  bool needs_fragments = false;  // they cost etcd much CPU, so the watch asks for them only after a response that was too large
};

class SourceLink {
 public:
  SourceLink(Session& session, LinkMemory& memory, const io::Address& endpoint);

  // The standby's phase may have changed.
  void wake();
  // It is loading a snapshot, and will finish even if the source is gone.
  bool is_loading() const { return copy_ && copy_->is_downloaded(); }
  // Of a snapshot that is not loaded yet.
  std::uint64_t downloaded_bytes() const { return copy_ ? copy_->downloaded_bytes() : 0; }

 private:
  void on_error(const rpc::Status& status);
  void read_revision(std::function<void(std::int64_t)> then);
  void beat();
  void watch_progress(std::int64_t earlier_source, std::int64_t earlier_lag);
  void restart_with_snapshot();
  void copy(SnapshotCopy::Scope scope, Then then);
  void stop_following(const std::string& evidence);
  void abort_promotion(const std::string& reason);
  void leave_phase(standby::Phase to, const std::string& abort_reason);

  // The stages of a round.
  void check_identity();
  void check_fences();
  void on_alarms(const etcdserverpb::AlarmResponse& response);
  void set_alarm(etcdserverpb::AlarmRequest::AlarmAction action, std::uint64_t id);
  void catch_up();
  void fence();
  void follow_compaction();
  void compact(std::int64_t revision, Then then);
  void follow_leases();
  void request_hash();
  void compare_hash(std::uint32_t wanted);
  void follow_users();
  void read_members();
  void rest();

  bool is_promoting() const { return phase_ >= standby::FENCING && phase_ <= standby::WAITING; }
  std::int64_t own_compacted() const;

  Session& session_;
  LinkMemory& memory_;
  const std::string url_;
  const Connection::OnStatus on_error_ = [this](const rpc::Status& status) { on_error(status); };
  Connection& source_;
  LeaseCopy leases_{session_, source_, on_error_};
  std::optional<ChangeStream> changes_;
  std::optional<SnapshotCopy> copy_;
  std::optional<mvcc::QuickHash> hash_;
  bool awaits_hash_ = false;  // of the source
  Connection::Stream compaction_probe_;
  std::deque<std::pair<base::Instant, std::int64_t>> beats_;  // the source's revisions that the standby has not reached
  bool has_seen_difference_ = false;

  // Of the current round.
  std::uint64_t round_ = 0;
  bool is_resting_ = false;
  standby::Phase phase_ = standby::NONE;
  std::uint64_t fence_ = 0;
  std::int64_t revision_ = 0;  // of the source
  bool is_fenced_ = false;
};

}  // namespace etcd
