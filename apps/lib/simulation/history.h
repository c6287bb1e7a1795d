// apps/lib/simulation/history.h: what `drive` saw of a real cluster, and its file (docs/formats/service-history.md).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/log_entry.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/rpc/status.h"
#include "core/service/command.h"
#include "sim/service/model/call.h"
#include "sim/service/model/workload.h"

namespace simulation::inline lockstep_internal {

// A client makes one call at a time. Its last call may have no end.
struct CallBegan {
  std::uint32_t client = 0;
  sim::service::Call call;
};
struct CallEnded {
  std::uint32_t client = 0;
  rpc::Status status;
  std::string response;  // serialized
};
// A check in one of the workload's actions.
struct CheckFailed {
  std::string message;
};

struct Event {
  base::Duration at{};
  // An entry was committed at that time or earlier.
  std::variant<base::Entry, CallBegan, CallEnded, CheckFailed> what;
};

struct History {
  static constexpr base::Duration kDurationMax = std::chrono::days(30);

  std::string caller;                 // the identity that made all calls
  std::uint64_t earlier_entries = 0;  // the entries up to this index precede all calls
  std::vector<Event> events;          // by time; the entries begin at index 1, and have no gaps
  sim::service::Counts probes;        // that actions reached
};

// Whether the status is the handler's. After any other, a write may or may not have taken effect.
bool is_from_handler(const rpc::Status& status);

// Returns nullopt if the entry is not a command of a service. The result points into the entry.
std::optional<service::Command> command_in(const base::Entry& entry);
// Returns nullopt if the entry is not a valid write.
std::optional<sim::service::Call> write_in(const sim::service::Definition& definition, const base::Entry& entry);

// Formats the lines of a file, each with its newline.
class HistoryWriter {
 public:
  // Both outlive it. The history may grow.
  HistoryWriter(const sim::service::Definition& definition, const History& history) : definition_(definition), history_(history) {}

  std::string first_line() const;
  // Returns the JSON lines of the events that were added since the last call.
  std::string new_lines();
  std::string last_line() const;

 private:
  const sim::service::Definition& definition_;
  const History& history_;
  std::size_t written_count_ = 0;
  std::map<std::uint32_t, const lockstep::detail::Method*> methods_;  // the method of each client's newest call
};

// The error names the file and the line. The result points into `definition`.
base::Result<History> read_history(const sim::service::Definition& definition, const std::string& path);

}  // namespace simulation
