// apps/lib/hosting/daemon/embedded/embedded_member.h: the owner of a member inside another program (docs/decisions/0031-embedded-members.md).
//
//   starting -> listening <-> ready      Self-repair makes a ready member start again.
//   any      -> ended                    Its loop has ended, and the queue is closed.
//   ended    -> released                 No delivery function runs, and the directory is free.
//
// One thread runs the start sequence and the loop. Invariant: that thread runs no code of the program but its service, and never waits for
// a callback.
#pragma once

#include <unistd.h>

#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/hosting/daemon/embedded/caller.h"
#include "apps/lib/hosting/daemon/embedded/lent_functions.h"
#include "apps/lib/hosting/daemon/embedded/loop_calls.h"
#include "apps/lib/hosting/daemon/embedded/task_thread.h"
#include "apps/lib/hosting/daemon/handlers/handler_notes.h"
#include "apps/lib/hosting/daemon/service_program.h"
#include "apps/lib/hosting/daemon/start_sequence.h"
#include "core/service/local/cluster_reporter.h"
#include "lockstep/member.h"

namespace lockstep::detail {

MemberInfo info_of(const etcdserverpb::Member& member);
Error member_moved_from();

class EmbeddedMember final : private hosting::Owner, private service::ClusterListener {
 public:
  static Result<std::unique_ptr<EmbeddedMember>> start(MemberOptions options, ServiceFactory make_service);
  EmbeddedMember(const EmbeddedMember&) = delete;
  EmbeddedMember& operator=(const EmbeddedMember&) = delete;
  // Requires: can_wait_for_end().
  ~EmbeddedMember();

  // Any thread may call these.
  // False in the child of a fork(), and on a thread that the member waits for before it ends. stop() then returns at once.
  bool can_wait_for_end() const;
  void stop();
  bool is_in_own_directory(const std::filesystem::path& file) const;
  std::optional<Error> wait_until_ready(std::optional<Duration> timeout);

  // Makes one attempt to found the cluster. `unavailable` means that a later one may succeed.
  base::Status try_founding(hosting::Deadline deadline);

  hosting::Caller& caller() { return *caller_; }
  hosting::LentFunctions& functions() { return functions_; }

 private:
  enum class Stage : std::uint8_t { starting, listening, ready, ended, released };

  EmbeddedMember(MemberOptions options, ServiceFactory make_service, const Definition& definition);
  std::optional<Error> start_threads(const Definition& definition);
  void run();
  std::optional<Error> run_program(hosting::ServiceProgram& program);
  std::optional<Error> failure_at(const hosting::MemberEnd& end) const;
  void report_end(std::optional<Error> failure);
  void set_stage(Stage stage);
  // The event is dropped if an earlier callback has destroyed the member.
  template <typename Callback, typename... Arguments>
  hosting::TaskThread::Task event(Callback MemberOptions::* callback, Arguments... arguments) const;
  template <typename Callback, typename... Arguments>
  void notify(Callback MemberOptions::* callback, Arguments... arguments);

  const io::real::Guest* guest() const override { return &guest_; }
  void on_starting(hosting::Daemon& daemon) override;
  void on_turn_over(hosting::Daemon& daemon) override;
  void on_ready() override;
  void on_ended(hosting::Daemon& daemon) override;

  void on_leader(base::MemberId leader, bool is_self, base::Term term) override;
  void on_members(const google::protobuf::RepeatedPtrField<etcdserverpb::Member>& members) override;
  void on_corrupt() override { is_corrupt_ = true; }

  // These never change once the member runs.
  const std::shared_ptr<const MemberOptions> options_;  // a callback may destroy the member
  const ServiceFactory make_service_;
  const std::string service_;
  const std::uint32_t version_;
  const bool has_authenticator_;
  const pid_t process_ = ::getpid();
  const bool is_told_to_join_;  // by the environment
  std::vector<std::filesystem::path> directories_;
  hosting::Watchdog watchdog_;
  hosting::LentFunctions functions_;
  std::shared_ptr<hosting::CallQueue> queue_;
  std::unique_ptr<hosting::TaskThread> callbacks_;
  std::unique_ptr<hosting::TaskThread> parser_;
  std::optional<hosting::Caller> caller_;
  io::real::Thread thread_;

  std::mutex mutex_;
  std::condition_variable stage_changed_;
  Stage stage_ = Stage::starting;  // only the loop's thread writes these three
  bool has_listened_ = false;
  std::optional<Error> failure_;

  // Only the loop's thread uses the rest.
  io::real::Guest guest_;
  std::shared_ptr<hosting::HandlerNotes> notes_;
  hosting::Daemon* daemon_ = nullptr;  // these three belong to one start, whose application owns the port
  service::LocalPort* port_ = nullptr;
  std::optional<hosting::LoopCalls> calls_;
  hosting::Deadline stop_at_;  // until then a stop waits for the open calls
  bool is_corrupt_ = false;
  Leadership leadership_;
};

}  // namespace lockstep::detail
