// core/archive/archiver.h: follows a cluster's committed log into an archive (docs/decisions/0021-log-archive.md).
//
//   opening -> connecting -> (logging in) -> polling -> writing -> polling ...
//
// A member's error leads to `connecting` with the next member, and the disk's to `opening`. A base is downloaded beside the polls, from the
// same member. The archiver keeps no state outside the archive, so after a crash it begins with `opening`.
//
// Invariant: until stop(), exactly one of these is pending: the timer, a request, or the writer's callback that arms the timer.
//
// A poll is linearizable once the archiver has caught up. Only such a response shows that the cluster has another history, because any
// other may come from a member that lags. Its times also limit when each entry was committed.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/base_download.h"
#include "core/archive/writer_queue.h"
#include "core/rpc/client.h"
#include "io/callback.h"
#include "io/completion.h"

namespace archive::inline lockstep_internal {

struct ArchiverOptions {
  std::vector<io::Address> members;  // not empty
  std::string user;                  // the user name for etcd's authentication; empty: no login
  std::string password;
  std::string token;  // sent as it is, instead of a login
  WriterOptions files;
  base::Duration base_interval = std::chrono::hours(6);
  base::Duration poll_interval = std::chrono::milliseconds(100);
  base::Duration timeout = std::chrono::seconds(3);  // the limit for a connection attempt, a login or a poll
  // A base is expensive for the member. So the delay after one that has failed doubles, up to this.
  base::Duration base_delay_max = std::chrono::minutes(10);
};

// Every member has refused the archiver since its start, for a reason that only the operator can remove. The archiver goes on trying.
using OnRefused = io::CallbackOf<void(const std::string& why)>;

class Archiver final : private rpc::ClientCall, private BaseDownloadListener {
 public:
  // The world's disk is the archive. Requires when destroyed: stop() has completed, or the world is dead.
  Archiver(const io::World& world, ArchiverOptions options, OnRefused on_refused);
  Archiver(const Archiver&) = delete;
  Archiver& operator=(const Archiver&) = delete;

  // Seals the open file, so that it can be uploaded.
  void stop(io::Completion& done);

  // Returns where the archive ends. All entries up to there are durable.
  const Position& position() const { return writer_.position(); }
  // All entries that were committed before this time are durable in the archive, or lie in a gap.
  base::WallTime complete_until() const { return complete_until_; }
  // The least by which the member's clock was ahead of the archiver's in the last poll; negative if it was behind.
  base::Duration clock_offset() const { return clock_offset_; }
  struct Counts {
    std::uint64_t gaps = 0;
    std::uint64_t damaged_files = 0;
    std::uint64_t member_errors = 0;
    std::uint64_t disk_errors = 0;
  };
  const Counts& counts() const { return counts_; }

 private:
  using Response = lockstep::records::FollowResponse;

  void on_timer();
  void on_message(std::string_view message) override { response_ = message; }
  void on_status(const rpc::Status& status) override;
  void on_base_begun(base::LogIndex index) override;
  void on_base_ended(const rpc::Status& status) override;

  void continue_after(base::Duration delay);
  void tick();
  void continue_upkeep();
  void note_damage();
  void log_in();
  void on_login(const rpc::Status& status);
  void poll();
  void on_response(Response& response);
  bool has_last_entry(const Response& response) const;
  bool is_disputed() const { return std::chrono::abs(clock_offset_) > kTimeTolerance; }
  void on_entries_dropped(const Response& response);
  void skip_to(base::LogIndex index);
  void append(Response& response);
  void take_base_if_due(const Response& response);
  void cancel_base();
  void disconnect();
  void on_member_error(const std::string& why, bool needs_operator);
  void on_disk_error(const base::Error& error);
  void warn(std::string_view message, const std::string& error);
  const io::Address& member() const { return options_.members[member_]; }

  const io::World world_;
  const ArchiverOptions options_;
  const OnRefused on_refused_;
  WriterQueue writer_;
  io::Timer ticker_{[this] { tick(); }};
  io::Completion* stopped_ = nullptr;  // from stop() on
  Counts counts_;
  base::Duration clock_offset_{};
  bool is_member_corrupt_ = false;  // according to its last response
  std::size_t left_count_ = 0;      // the members that the archiver has left for their clocks or their alarms, in a row
  base::Instant upkeep_begun_at_ = world_.clock.now();
  bool is_upkeep_queued_ = false;
  std::string logged_damage_;

  std::size_t member_ = 0;
  std::unique_ptr<rpc::Channel> channel_;
  std::optional<rpc::CallOptions> credentials_;  // nullopt until the login on this connection
  std::size_t failure_count_ = 0;                // since the last good response
  std::size_t refusal_count_ = 0;                // in a row, while no response was ever good
  bool was_served_ = false;
  std::optional<base::Instant> warned_at_;

  // The poll in progress.
  base::LogIndex first_;
  bool is_linearizable_ = false;
  base::Instant sent_at_;
  std::string response_;

  base::WallTime complete_until_;
  std::optional<std::pair<base::LogIndex, base::WallTime>> awaited_;  // that index and time, once the archive has the entry
  std::optional<std::size_t> members_to_ask_;                         // for entries that one member has dropped
  bool is_detached_ = false;                                          // the log can go on only after a base

  std::unique_ptr<BaseDownload> download_;  // destroyed before the channel
  base::Instant next_base_at_;              // at the earliest
  base::Duration base_delay_{};
  std::string base_error_;  // it ends the connection before the next poll
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace archive
