// core/service/engine/fill.h: what indexes and migrations share. Nothing here is public API.
//
// A *fill* is a task of the library that visits every row of a table in paced steps, while writes go on. It has two internal tables:
// `$NAME.fill` holds the task, and `$NAME.state` its progress. A handler that needs its result waits for the condition `$NAME`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "lockstep/definition.h"

namespace lockstep::detail {

// The first step reads one row, and each further one twice as many. So the leader learns their cost before the steps are large.
inline constexpr std::uint64_t kFillRowsMax = 256;
inline constexpr std::size_t kFillBytesMax = 256U << 10U;

// Adds both tables, and returns the ID of `$NAME.state`. That of `$NAME.fill` is the next one.
TableId add_fill_tables(Definition& definition, const std::string& name, const std::function<void(Write& at)>& step);
// Returns the table that this member of the service declares, or nullopt if it is not constructed yet or belongs to another service.
std::optional<TableId> find_declared_table(const Definition& definition, const void* object);

// The conditions of a service begin with a digit.
inline std::string completion_of(const std::string& name) { return "$" + name; }

// Stores the progress, and starts the next step.
void continue_fill(Rows& rows, TableId state, std::string_view progress);
// Stores the result, and wakes the handlers that wait for it.
void complete_fill(Rows& rows, TableId state, const std::string& name, std::string_view result);

}  // namespace lockstep::detail
