// core/etcd/standby/followed_member.h: the one member of its source that a standby's session reads from, and how far it may be believed.
//
// All responses must come from that member. Before the session takes its data, a majority of the source must confirm its revision. A
// majority must confirm its hash before each decision that cannot be undone: to load a snapshot, to report a difference, to fence the
// source, and to stop following. A heartbeat measures the lag and detects a dead member.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include "core/etcd/standby/majority_check.h"
#include "core/etcd/standby/session.h"

namespace etcd::inline lockstep_internal {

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

class FollowedMember {
 public:
  // Connects. Both references outlive it. `on_error` gets the errors of unary calls.
  FollowedMember(Session& session, LinkMemory& memory, const io::Address& endpoint, Connection::OnStatus on_error);

  Connection& connection() const { return source_; }
  const std::string& url() const { return url_; }

  // Logs in, checks the cluster's ID, and starts the heartbeat.
  void log_in(Then then);
  // Lets a majority confirm the member. Only afterwards may the session take its data.
  void confirm_member(const Then& then);
  bool is_confirmed() const { return is_confirmed_; }
  // Schedules the next heartbeat. Call it if the last one has failed, and the session goes on.
  void beat_later();

  // Reads the source's revision, linearizably. Requires: is_confirmed().
  void read_revision(std::function<void(std::int64_t)> then);
  void read_hash(std::function<void(const SourceHash&)> then);
  // The duration of the last hash, unless a round has ended since.
  base::Duration hash_time() const { return hash_time_; }
  // As MajorityCheck.
  void confirm(std::optional<SourceHash> hash, MajorityCheck::OnPassed then);
  void confirm_hash(const Then& then);
  // Runs `compare` if another voter can be reached.
  void if_comparable(Then compare, Then otherwise);

  // Ends the session, because the member seems to have another history than the standby.
  void on_other_history(const std::string& evidence);
  // `has_same_history` says that the watch has shown the standby's history.
  void on_round_over(bool has_same_history);

 private:
  void read_header(std::function<void(std::int64_t)> then);
  void send_heartbeat();

  Session& session_;
  LinkMemory& memory_;
  const io::Address address_;
  const std::string url_;
  Connection& source_;
  std::list<MajorityCheck> checks_;
  bool is_confirmed_ = false;
  bool is_second_look_ = false;  // an earlier session has seen another history, and this one began by confirming its member's hash
  bool awaits_hash_ = false;     // the member has not sent its hash yet
  base::Duration hash_time_{};
  std::deque<std::pair<base::Instant, std::int64_t>> beats_;  // the source's revisions that the standby has not reached
};

}  // namespace etcd
