// core/node/tracing/request_observer.h: reports finished requests: slow ones to the log, and traced ones to a collector.
//
// The log messages are etcd's (behaviour reference §9, §11.7): `apply request took too long` for reads and proposals, and `request stats`
// for any call. After etcd's fields, each line has the request's steps (request_steps.h). At --log-level debug every request logs `request
// stats`. At most 100 lines are logged per second, and a later line reports how many were dropped.
//
// For /ui the observer also keeps the slowest requests, whether or not they were logged.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/node/request/context.h"
#include "core/node/tracing/slowest_requests.h"
#include "core/node/tracing/tracer.h"
#include "core/rpc/call_observer.h"

namespace node::inline lockstep_internal {

// An application derives from it to describe its requests.
class RequestObserver : public rpc::CallObserver, protected RequestDescriber {
 public:
  static constexpr std::uint32_t kLinesPerSecond = 100;

  explicit RequestObserver(Context& context);
  unsigned interest(const rpc::CallContext& call) override {
    update_threshold();
    return (tracer_ && tracer_->wants(call) ? kTraced : 0U) | (context_.world.observer.hears(io::Level::debug) ? kLogged : 0U);
  }
  void on_ended(const rpc::EndedCall& call) override;
  // Sends the buffered spans to the collector.
  void flush() {
    if (tracer_) tracer_->exporter().flush();
  }
  SlowestRequests& slowest() { return slowest_; }

 protected:
  static constexpr unsigned kOfApplication = 4;  // a bit of interest() that a subclass may use
  ~RequestObserver() = default;
  // Whether a call that waits for other clients is logged as a slow request, as in etcd.
  virtual bool logs_waiting_calls() const { return true; }

 private:
  static constexpr unsigned kTraced = 1;
  static constexpr unsigned kLogged = 2;

  void update_threshold() { patience_ = std::min(slow_, slowest_.bound(context_.world.clock.now())); }
  void record_slow_request(const rpc::EndedCall& call);
  void log(const rpc::EndedCall& call);
  bool has_line();

  Context& context_;
  std::optional<Tracer> tracer_;
  base::Duration slow_;  // requests that take longer may be logged
  SlowestRequests slowest_;
  base::Instant second_;  // in which lines are counted
  std::uint32_t lines_ = 0;
  std::uint64_t left_out_ = 0;
};

}  // namespace node
