// core/service/local/local_port.h: lets the member's own process call the handlers of its client port, without a socket or HTTP/2.
//
//   closed -> open -> closed      The member opens it when it serves, and closes it with its client port. It never opens again.
//
// Invariant: handlers and callers run only from the port's own hook, at the end of a turn. So neither is ever on the other's stack.
//
// The unread messages of its streams have a memory tracker of their own, so that the program and remote clients cannot stall each other.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "core/base/intrusive_list.h"
#include "core/rpc/server.h"
#include "core/service/client/member_channel.h"
#include "core/service/local/local_call.h"
#include "io/world.h"

namespace service::inline lockstep_internal {

class LocalPort final : public Connector, private LocalCall::Host {
 public:
  explicit LocalPort(const io::World& world) : world_(world) {}
  LocalPort(const LocalPort&) = delete;
  LocalPort& operator=(const LocalPort&) = delete;
  // Requires: it is closed, its channels are gone, and no callback of a call is running.
  ~LocalPort();

  // --- for the member ---
  // `server` lives until close(). The streams get a quarter of the member's memory limit, unless that is 0.
  void open(rpc::Server& server, std::uint64_t memory_limit_bytes);
  // close() forgets the function. A member that waits for a quorum or for an operator has metrics too.
  void offer_metrics(std::function<std::string()> metrics) { metrics_ = std::move(metrics); }
  // The open calls end with UNAVAILABLE. May be called twice.
  void close();

  // --- for its process ---
  // A channel to a closed port reports that it cannot connect.
  std::unique_ptr<MemberChannel> connect(rpc::ChannelListener& listener) override;
  // The text of /metrics without the metrics of the process, or an empty string if none are offered.
  std::string metrics() const { return metrics_ ? metrics_() : std::string(); }
  // A caller that buffers messages reports them here, and pauses its stream as the tracker says.
  io::MemoryLedger& memory() override { return memory_; }

 private:
  class Channel;

  const io::World& world() const override { return world_; }
  rpc::Server* server() const override { return server_; }
  void schedule(LocalCall& call) override;
  void postpone(LocalCall::MemoryWait& wait) override;
  void on_timer();
  void on_end_of_turn();

  const io::World world_;
  rpc::Server* server_ = nullptr;  // null: closed
  std::function<std::string()> metrics_;
  io::MemoryLedger memory_{world_.loop};
  std::list<LocalCall> calls_;
  base::IntrusiveList<LocalCall> due_;  // those that have something to do
  base::IntrusiveList<LocalCall::MemoryWait> postponed_;
  io::Timer timer_{[this] { on_timer(); }};
  bool is_hook_due_ = false;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace service
