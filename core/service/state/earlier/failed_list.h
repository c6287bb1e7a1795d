// core/service/state/earlier/failed_list.h: the list into which the rules of 0.5.0 move failed work (earlier_work.h).
//
// An item's ID is the lockstep::Write::index of the run that has failed.
//
// Invariants:
//   - Work leaves its table only if it has succeeded, is in the list, or is counted as lost.
//   - A failed timer or task is not set. Setting or cancelling it removes it from the list, as it would replace one that is late.
//   - A hook is never lost. The list has at most kFailedWorkMax other rows.
//   - The rows have no error text, because builds may word an exception differently.
//
// Only the functions that take `rows` read the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/service/schema.h"
#include "core/service/state/transaction.h"
#include "core/service/work.h"

namespace service::inline lockstep_internal {

inline constexpr std::size_t kFailedWorkMax = 1000;
inline constexpr std::size_t kFailedWorkBytesMax = 256U << 10U;  // the size limit for the inputs of one failure

class FailedList {
 public:
  FailedList(const Schema& schema, const TableKeys& tables) : schema_(schema), tables_(tables) {}

  // Returns the failed work, the oldest first.
  std::vector<FailedWork> failed() const;
  std::optional<FailedWork> find(std::uint64_t id) const;
  std::optional<FailedWork> first_pending_hook() const;
  // The work that did not fit into the list.
  std::uint64_t lost_count() const;

  // `rows` is a transaction on the same tables. Returns false if the work is lost.
  bool add(Transaction& rows, std::uint64_t id, const Work& work, FailureCause cause) const;
  Work inputs_of(Transaction& rows, const FailedWork& failed) const;
  void erase(Transaction& rows, const FailedWork& failed) const;
  // Has no effect unless that timer or task is in the list.
  void erase_timer(Transaction& rows, const std::string& table, std::string_view key) const;
  void forget_lost(Transaction& rows) const;

 private:
  std::optional<FailedWork> first_from(std::uint64_t id) const;

  const Schema& schema_;
  const TableKeys& tables_;
};

}  // namespace service
