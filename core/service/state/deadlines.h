// core/service/state/deadlines.h: the order in which a service's timers fire. The steps of tasks are timers too.
//
// From feature level 17 on, a timer that is due but cannot run is *parked* with the reason. It keeps its deadline, and costs nothing until
// that reason has ended. It then fires before all timers with later deadlines.
//
// Invariant: each row of a table of timers has exactly one row in `$deadlines` or in `$parked`.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/state/tables.h"
#include "core/service/work.h"

namespace service::inline lockstep_internal {

class Schema;

// The reasons are stored. Any other one is `$` and the name of an index that is being filled.
inline constexpr std::string_view kParkedWhileDisabled = "disabled";
inline constexpr std::string_view kParkedWhileFull = "full";
inline constexpr std::string_view kParkedWhileHeld = "held";
inline constexpr std::string_view kParkedWhileQueued = "queued";  // a hook is behind an earlier one
inline constexpr std::string_view kParkedAfterError = "error";
inline constexpr std::string_view kParkedAfterCrash = "crash";

inline bool is_failure(std::string_view reason) { return reason == kParkedAfterError || reason == kParkedAfterCrash; }
FailureCause cause_of(std::string_view reason);

struct Deadline {
  lockstep::Time at;
  std::string table;
  std::string key;
  std::string reason = {};  // empty unless it is parked

  friend auto operator<=>(const Deadline&, const Deadline&) = default;
};

// Returns the key of the deadline's row in `$deadlines` or `$parked`.
std::string key_of(const Deadline& deadline);
// The table of the timer that such a row schedules. Empty for any other row.
std::string scheduled_table(const RowParts& row);

std::vector<Deadline> all_deadlines(const Schema& schema, const Tables& tables);
// The first parked timer of each table and reason.
std::vector<Deadline> first_parked(const Schema& schema, const Tables& tables);

// The first timer that is not parked, or whose reason has ended. With `after`, the first one behind that.
std::optional<Deadline> first_deadline(const Schema& schema, const Tables& tables, const std::function<bool(const Deadline&)>& still_waits,
                                       const Deadline* after);

}  // namespace service
