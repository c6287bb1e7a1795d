// sim/service/model/exceptions.h: makes a service's handlers throw, in the same runs on all members and in the reference.
//
// A run of a handler is named by the handler and its `at.index`. The first process that reaches an index decides whether that run throws.
// Every later one follows it: a member that lags or replays, the reference, and the replay of an archive or a recording.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "sim/service/model/workload.h"

namespace sim::service::inline lockstep_internal {

class Exceptions {
 public:
  enum class Kind : std::uint8_t {
    once,    // one run of a timer, a task, a fill or an outbox's result
    always,  // every run of one such handler, until it is fixed
    calls,   // the next few writes that cannot wait
  };

  // `is_allowed` says whether a new run may throw.
  explicit Exceptions(std::function<bool()> is_allowed) : is_allowed_(std::move(is_allowed)) {}

  // It settles on the next run that fits it.
  void arm(Kind kind);
  void fix() { broken_.clear(); }
  std::uint64_t count() const { return thrown_.size(); }

  // Lets the service's handlers throw with this text. This object outlives the service.
  void plant(Definition& definition, const std::string& text);
  // Returns a workload whose services do so.
  Workload plant(Workload workload);

 private:
  bool throws(const std::string& handler, bool is_call, std::uint64_t index);

  const std::function<bool()> is_allowed_;
  std::deque<Kind> armed_;        // for work
  std::uint32_t calls_left_ = 0;  // that will throw
  std::set<std::string> broken_;
  std::uint64_t decided_until_ = 0;  // an index
  std::set<std::pair<std::string, std::uint64_t>> thrown_;
};

}  // namespace sim::service
