// lockstep/context.h: what a handler knows about its call, and how it waits and logs.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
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

// Something that calls wait for, with Write::wait_for() and Write::notify(). It has no state. Read::wait() needs none.
class Condition {
 public:
  explicit Condition(Service* service);
  Condition(const Condition&) = delete;
  Condition& operator=(const Condition&) = delete;

 private:
  friend class Write;
  std::string id_;
};

enum class LogLevel : std::uint8_t { debug, info, warn, error };

// A named value in a log line: a string, a bool or an integer.
struct LogField {
  LogField(std::string_view name, std::string_view text) : key(name), value(std::string(text)) {}
  template <std::integral T>
  LogField(std::string_view name, T number) : key(name), value(static_cast<std::int64_t>(number)) {
    if constexpr (std::same_as<T, bool>) value = number;
    else if (!std::in_range<std::int64_t>(+number)) value = std::to_string(number);
  }

  std::string key;
  std::variant<std::string, std::int64_t, bool> value;
};

namespace detail {

// What one run of a handler does outside the tables. It is dropped unless the handler succeeds.
struct Effects {
  struct Line {
    LogLevel level = LogLevel::info;
    std::string message;
    std::vector<LogField> fields;
  };
  struct Sample {
    std::size_t metric = 0;  // the position in Definition::metrics
    std::vector<std::string> labels;
    double value = 0;
  };

  std::vector<std::string> notified;  // conditions
  bool is_reported = false;           // otherwise this member needs neither lines nor samples
  std::vector<Line> lines;
  std::vector<Sample> samples;
  std::uint64_t origin = 0;         // tells this entry from those of other histories, for the keys of outbox requests
  std::uint64_t request_count = 0;  // that it has added to outboxes
};

}  // namespace detail

// The optional first parameter of a read handler.
struct Read {
  // The caller's name, as the service's authenticator has returned it. Without an authenticator, it is the common name in the client's TLS
  // certificate. It is empty if no client has called the handler, as for a timer.
  std::string_view caller;
  // The highest version of the service that all members run.
  std::uint32_t version = 1;
  // The cluster time. In a write, it is the time at which the leader ran the handler. In a read, it is the time of the last
  // write.
  Time now;
  // This member is not public API.
  detail::Effects* effects = nullptr;

  // Makes the call wait, if the handler returns this result. The handler's changes are dropped, and it runs again when a write changes a
  // row or a range of rows that it has read. The passing of time wakes no call, so let a timer change a row.
  Wait wait() const { return {}; }

  // Writes a line to the daemon's log if the handler succeeds. For a write, the leader does so once it has applied the entry.
  void log(LogLevel level, std::string_view message, std::initializer_list<LogField> fields = {}) const {
    if (effects != nullptr && effects->is_reported) effects->lines.push_back({level, std::string(message), fields});
  }
};

// The first parameter of every handler that may change the tables.
class Write : public Read {
 public:
  explicit Write(detail::Effects& its_effects) { effects = &its_effects; }
  Write(const Write&) = delete;
  Write& operator=(const Write&) = delete;

  // Numbers the writes in their order, from 1 and with gaps. Use it as a unique ID.
  std::uint64_t index = 0;
  // The date and time according to the leader's clock, for display. It may jump in either direction.
  std::chrono::sys_time<Duration> wall_time;

  // Makes the call wait, if the handler returns this result. The handler's changes are dropped, and it runs again after a notify() with the
  // same condition and key. Each notify() runs the handlers of all those calls, so use different keys for calls that wait for different
  // things.
  Wait wait_for(const Condition& condition, std::string_view key = {}) const { return {condition.id_ + std::string(key)}; }
  // Wakes the calls that wait for this condition and key. It takes effect only if the handler succeeds.
  void notify(const Condition& condition, std::string_view key = {}) { effects->notified.push_back(condition.id_ + std::string(key)); }
};

}  // namespace lockstep
