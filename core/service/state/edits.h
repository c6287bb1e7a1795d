// core/service/state/edits.h: the rules of an operator's edit (docs/operating/editing-rows.md).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/service/evolution/edits.pb.h"
#include "core/service/evolution/stored_schema.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

// Each row, including one that is only expected, may have to be read from the disk within one turn.
inline constexpr int kEditRowsMax = 16;
inline constexpr std::size_t kEditBytesMax = 1U << 20U;

// nullopt stands for a row that does not exist, whose digest is empty. The value of a task changes with each step, and does not count.
std::string row_digest(TableKind kind, std::optional<std::string_view> value);

// Why no edit may put or erase a row of this table; empty if one may.
std::string why_not_editable(const StoredSchema& schema, const std::string& table, bool erases);

// Runs as a handler in `rows`, which is a transaction on `tables`.
lockstep::detail::Outcome apply_edit(const Schema& schema, const StoredSchema& stored, const TableKeys& tables, Transaction& rows,
                                     const lockstep::EditRequest& edit);

}  // namespace service
