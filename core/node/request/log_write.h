// core/node/request/log_write.h: base class for a call whose command goes through the Raft log.
//   idle -> proposed -> idle: applied, refused, timed out, or the client disconnected
//   idle -> over the quota -> idle: refused, once the alarm is active
//
// The subclass handles the response. While authentication is enabled, the command carries its author.
//
// A command that adds data fails with etcd's `database space exceeded` if it does not fit on this member's disk or within its quota. All
// other commands proceed, because they are the way to free space.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/node/request/context.h"
#include "core/node/request/quota.h"

namespace node::inline lockstep_internal {

class LogWrite : private replica::Proposal, private rpc::CallCancelled, private Expiring, private QuotaWait {
 protected:
  explicit LogWrite(Context& context) : context_(context) {}
  ~LogWrite() = default;

  // Exactly one of applied() and abandoned() follows, now or later. `quota_cost` is nonzero if the request adds data.
  void propose(rpc::UnaryCall& call, std::string_view command, std::uint64_t quota_cost = 0);

  // Stops waiting, without a callback. The command may still take effect. Requires: not idle.
  rpc::UnaryCall& withdraw();

  virtual rpc::Status status_of(ErrorId id) const { return to_status(id); }
  // A write that has authenticated its caller already overrides this.
  virtual std::expected<Credential, ErrorId> author_of(const rpc::CallContext& call, std::string_view command) {
    return context_.callers.author_of(call, command);
  }
  // `answer` is the state machine's result (answer.h). The write is already idle when this is called.
  virtual void applied(rpc::UnaryCall& call, std::string answer) = 0;
  virtual void abandoned() = 0;  // the call was answered or is gone

  Context& context_;

 private:
  void on_applied(std::string response) override;
  void on_refused(const base::Error& error) override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override;
  void on_expired() override;
  void on_alarm_settled() override;
  rpc::UnaryCall& stop_waiting();
  void wait(rpc::UnaryCall& call);
  void refuse(ErrorId id);
  void note_end(bool is_good);

  rpc::UnaryCall* call_ = nullptr;  // null: idle
  bool began_without_leader_ = false;
  std::uint8_t kind_ = 0;  // of the command
  bool is_timed_ = false;  // the request's latency is being measured
  base::Instant began_at_;
  std::uint64_t growing_bytes_ = 0;  // this write's share of Context::growing_bytes
};

}  // namespace node
