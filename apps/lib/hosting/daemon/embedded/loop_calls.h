// apps/lib/hosting/daemon/embedded/loop_calls.h: runs the program's calls and streams on the loop, during one start of the member.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "apps/lib/hosting/daemon/embedded/call_queue.h"
#include "apps/lib/hosting/daemon/embedded/open_call.h"
#include "apps/lib/hosting/daemon/embedded/open_stream.h"
#include "core/service/local/client_pool.h"
#include "core/service/local/local_port.h"
#include "io/real/world.h"

namespace hosting::inline lockstep_internal {

class LoopCalls final : private io::real::Source {
 public:
  // All arguments outlive it.
  LoopCalls(io::real::RealWorld& world, CallQueue& queue, service::LocalPort& port, bool has_authenticator);
  LoopCalls(const LoopCalls&) = delete;
  LoopCalls& operator=(const LoopCalls&) = delete;
  // Requires: end_all() was called after the last turn.
  ~LoopCalls();

  // --- for any thread; they return false if the member has stopped ---
  static bool post(CallQueue& queue, std::shared_ptr<OpenCall> call);
  static bool post(CallQueue& queue, std::shared_ptr<OpenStream> stream);
  static bool post_cancellation(CallQueue& queue, std::weak_ptr<OpenCall> call);
  // The stream's buffer is empty again, or it is cancelled.
  static bool post_update(CallQueue& queue, std::weak_ptr<OpenStream> stream);

  // --- for the loop's thread ---
  std::string metrics() const { return port_.metrics(); }
  // Whether a unary call is open, a task has not run, or a callback has yet to get the end of its stream.
  bool is_busy();
  void end_all(const lockstep::Error& error);

 private:
  class Reader;

  void on_ready(std::uint32_t events) override;
  std::optional<base::Instant> instant_of(Deadline deadline) const;
  void begin(const std::shared_ptr<OpenCall>& call);
  void begin(const std::shared_ptr<OpenStream>& stream);

  io::real::RealWorld& world_;
  CallQueue& queue_;
  service::LocalPort& port_;
  const io::real::SourceId id_;
  service::ClientPool pool_;
  std::map<const OpenStream*, std::unique_ptr<Reader>> readers_;
};

lockstep::Error call_cancelled();

}  // namespace hosting
