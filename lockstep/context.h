// lockstep/context.h: what a handler knows about its call, and the conditions that calls wait for.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lockstep/result.h"

namespace lockstep {

class Service;

// Cluster time begins at zero when the cluster is created. It never goes back, and never runs faster than the leader's monotonic clock. It
// stands still while there is no leader, so it measures durations and is not a date.
struct ClusterClock;
using Duration = std::chrono::nanoseconds;
using Time = std::chrono::time_point<ClusterClock, Duration>;
struct ClusterClock {};

// Something that calls wait for, such as "a job is ready". It has no state.
class Condition {
 public:
  explicit Condition(Service* service);
  Condition(const Condition&) = delete;
  Condition& operator=(const Condition&) = delete;

 private:
  friend class Write;
  std::string id_;
};

// The optional first parameter of a read handler.
struct Read {
  // The common name in the client's TLS certificate. Empty without one, and in a timer's handler.
  std::string_view caller;
  // The highest version of the service that all members run.
  std::uint32_t version = 1;
  // In a write, the time at which the leader appended it to the log. In a read, the time of the last write.
  Time now;
};

// The first parameter of a write handler, and of a timer's handler.
class Write : public Read {
 public:
  explicit Write(std::vector<std::string>& notified) : notified_(notified) {}
  Write(const Write&) = delete;
  Write& operator=(const Write&) = delete;

  // Numbers the writes in their order, from 1 and with gaps. Use it as a unique ID.
  std::uint64_t index = 0;
  // The date by the leader's clock, for display. It may jump in either direction.
  std::chrono::sys_time<Duration> wall_time;

  // Return this from the handler. Its changes are dropped, and it runs again after a notify() with the same condition and key. Each
  // notify() runs the handlers of all those calls, so give calls that wait for different things different keys.
  Wait wait_for(const Condition& condition, std::string_view key = {}) const { return {condition.id_ + std::string(key)}; }
  // Takes effect if the handler succeeds.
  void notify(const Condition& condition, std::string_view key = {}) { notified_.push_back(condition.id_ + std::string(key)); }

 private:
  std::vector<std::string>& notified_;
};

}  // namespace lockstep
