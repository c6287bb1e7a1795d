// core/service/state/deadlines.h: the rows that say which work is ready and which is parked (scheduler.h), and the order in which it runs.
//
//   $deadlines   (deadline, table, key)                      timers and the steps of tasks
//   $parked      (handler, reason, deadline, key) -> response  those, hooks, and outbox requests whose result has failed
//
// A hook and a request have the deadline 0. A hook's key is its place in the order of hooks, and a request's is that of its row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/state/row_format.h"
#include "core/service/state/table_keys.h"
#include "core/service/work.h"

namespace service::inline lockstep_internal {

class Schema;

// The reasons are stored. Any other one is `$` and the name of an index or a migration that is not complete.
inline constexpr std::string_view kParkedWhileDisabled = "disabled";
inline constexpr std::string_view kParkedWhileFull = "full";
inline constexpr std::string_view kParkedForDisk = "disk";  // its changes did not fit
inline constexpr std::string_view kParkedWhileHeld = "held";
inline constexpr std::string_view kParkedWhileQueued = "queued";  // a hook is behind an earlier one
inline constexpr std::string_view kParkedAfterError = "error";
inline constexpr std::string_view kParkedAfterCrash = "crash";

inline bool is_failure(std::string_view reason) { return reason == kParkedAfterError || reason == kParkedAfterCrash; }
inline bool is_lack_of_space(std::string_view reason) { return reason == kParkedWhileFull || reason == kParkedForDisk; }
FailureCause cause_of(std::string_view reason);

// Returns the key of the deadline's row in `$deadlines` or `$parked`.
std::string key_of(const Deadline& deadline);
// The table of the work that such a row schedules. Empty for any other row.
std::string scheduled_table(const RowParts& row);

std::vector<Deadline> all_deadlines(const Schema& schema, const TableKeys& tables);
// The first parked timer of each table and reason.
std::vector<Deadline> first_parked(const Schema& schema, const TableKeys& tables);

// The row in `$parked` that has the deadline, the table and the key of `work`, whatever its reason.
std::optional<Deadline> find_parked(const Schema& schema, const TableKeys& tables, Deadline work);

// Only the first of each handler are listed. It takes an operator, or an hour, for each two to fail.
inline constexpr std::size_t kListedWorkMax = 1000;
// Stays the same while the work is parked, and is above those of the earlier list.
std::uint64_t id_of(const Deadline& parked);
// Names a hook in a crash record. Its id_of() would differ with each attempt to start it.
inline std::uint64_t hook_id(std::string_view name) { return id_of({{}, std::string(name), {}}); }
// The work that has failed, and the hooks that wait: first what earlier feature levels have left, then hooks in their order, then the rest
// by deadline. Fills are left out, because no operator may discard one.
std::vector<FailedWork> failed_work(const Schema& schema, const TableKeys& tables);

// The first timer that is not parked, or whose reason has ended. With `after`, the first one behind that.
std::optional<Deadline> first_deadline(const Schema& schema, const TableKeys& tables,
                                       const std::function<bool(const Deadline&)>& still_waits, const Deadline* after);

}  // namespace service
