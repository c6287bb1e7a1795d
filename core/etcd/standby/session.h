// core/etcd/standby/session.h: one attempt of a standby's leader at its work, and everything that the work can wait for.
//
// The parts of the work handle no errors. The first error ends the session, no callback runs afterwards, and the follower task starts
// a new session from the replicated state. Steps that an earlier session has left in flight then have no effect.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "core/etcd/request/service_context.h"
#include "core/etcd/standby/connection.h"

namespace etcd::inline lockstep_internal {

class Session {
 public:
  // `on_end` must not destroy the session.
  Session(ServiceContext& its_context, std::function<void(const std::string& problem)> on_end)
      : context(its_context), on_end_(std::move(on_end)) {}
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  ~Session() { cancel(); }

  // Supersedes all earlier sessions, and waits until all of their steps are applied. Only then may steps change data.
  void begin(Then then);
  // `problem` is for the operator; empty if nothing went wrong.
  void end(const std::string& problem);
  // Ends the session without a callback.
  void cancel();
  bool is_over() const { return *is_over_; }

  const standby::State& state() const { return context.machine.standby().state(); }
  const StandbyLimits& limits() const { return context.config.standby.limits; }
  base::Instant now() const { return context.world.clock.now(); }

  // `then` runs on a later turn than the one that applies the step.
  void propose(standby::Step step, Then then);
  // A step that leads from the present phase to another. If that is FOLLOWING, it aborts a promotion.
  standby::Step transition(standby::Phase to, const std::string& abort_reason = {}) const;
  void after(base::Duration time, Then then);
  // Runs `job` on a worker. It must own all that it touches, since it may outlive the session.
  void work(std::function<base::Status()> job, Then then);
  // The connection closes with the session.
  Connection& connect(const io::Address& address, const rpc::ChannelOptions& options, Connection::OnStatus on_error);

  ServiceContext& context;
  standby::Report report;  // goes into the log with the next step

 private:
  // A timer, or a proposal with its timeout.
  struct Wait final : replica::Proposal {
    Wait(Session& owner, Then next) : session(owner), then(std::move(next)) {}
    void on_timer();
    void on_applied(std::string response) override;
    void on_refused(const base::Error& error) override;
    Session& session;
    Then then;
    bool is_proposed = false;
    io::Timer timer{[this] { on_timer(); }};
  };

  const std::function<void(const std::string&)> on_end_;
  const std::shared_ptr<bool> is_over_ = std::make_shared<bool>(false);  // shared with the jobs
  std::uint64_t number_ = 0;
  base::LogIndex last_step_;
  std::list<Wait> waits_;
  std::list<Connection> connections_;
};

}  // namespace etcd
