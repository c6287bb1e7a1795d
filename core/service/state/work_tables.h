// core/service/state/work_tables.h: the replicated rows about work that has not been done (docs/decisions/0023-kept-work.md).
//
// *Work* is a run of a handler that no client has called: a hook, a timer, a task's step, or an outbox's result. From feature level 17 on,
// work that fails goes into a list, from which an operator retries or discards it.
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

namespace service::inline lockstep_internal {

inline constexpr std::size_t kFailedWorkMax = 1000;
inline constexpr std::size_t kFailedWorkBytesMax = 256U << 10U;  // the size limit for the inputs of one failure

// These numbers are part of the stored format.
enum class WorkKind : std::uint8_t { hook = 1, timer = 2, result = 3 };
enum class FailureCause : std::uint8_t {
  error = 1,
  crash = 2,
  wait = 3,  // a hook waits for an index, or for an earlier hook
};

struct Work {
  WorkKind kind = WorkKind::hook;
  std::string handler;
  std::string key = {};       // a timer's key, or a result's lockstep::Delivery::key
  std::string request = {};   // set for a result
  std::string response = {};  // likewise
};

struct FailedWork {
  std::uint64_t id = 0;  // the lockstep::Write::index of the run that failed
  WorkKind kind = WorkKind::hook;
  std::string handler;
  FailureCause cause = FailureCause::error;
  std::string key_start;  // the first bytes of the key

  // The leader runs it again by itself, and the next version waits for that.
  bool is_pending_hook() const { return kind == WorkKind::hook && cause != FailureCause::error; }
};

class WorkTables {
 public:
  WorkTables(const Schema& schema, const Tables& tables) : schema_(schema), tables_(tables) {}

  // Returns the failed work, the oldest first.
  std::vector<FailedWork> failed() const;
  std::optional<FailedWork> find(std::uint64_t id) const;
  std::optional<FailedWork> first_pending_hook() const;
  // The work that did not fit into the list.
  std::uint64_t lost_count() const;

  // The indexes that are active, but not complete.
  std::vector<const lockstep::detail::IndexDefinition*> incomplete_indexes() const;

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
  const Tables& tables_;
};

}  // namespace service
