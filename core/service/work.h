// core/service/work.h: one run of a handler that no client has called: a hook, a timer, a task's step, or an outbox's result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lockstep/context.h"

namespace service::inline lockstep_internal {

// These numbers are part of the stored format.
enum class WorkKind : std::uint8_t { hook = 1, timer = 2, result = 3 };
enum class FailureCause : std::uint8_t {
  error = 1,
  crash = 2,
  wait = 3,  // a hook waits for an index, or for an earlier hook
};

// What has scheduled some work.
enum class WorkOwner : std::uint8_t {
  table,  // of timers, tasks or an outbox's requests
  fill,   // of an index or a migration
  hook,
};
// Decodes a handler's stored name. The author's tables have only letters, digits and `_` in theirs.
inline WorkOwner owner_named(std::string_view handler) {
  if (handler.ends_with(')')) return WorkOwner::hook;
  return handler.ends_with(".fill") ? WorkOwner::fill : WorkOwner::table;
}

// The handler and its inputs.
struct Work {
  WorkKind kind = WorkKind::hook;
  std::string handler;
  std::string key = {};       // a timer's key, or a result's lockstep::Delivery::key
  std::string request = {};   // set for a result
  std::string response = {};  // likewise
  std::uint64_t id = 0;       // names it in a crash record
};

// Where work waits for its turn (state/deadlines.h).
struct Deadline {
  lockstep::Time at;
  std::string table;  // or a hook's name
  std::string key;
  std::string reason = {};  // empty unless it is parked
  WorkOwner owner = owner_named(table);

  friend auto operator<=>(const Deadline&, const Deadline&) = default;
};

// Work as an operator sees it.
struct FailedWork {
  std::uint64_t id = 0;
  WorkKind kind = WorkKind::hook;
  std::string handler;
  FailureCause cause = FailureCause::error;
  std::string key_start;                // the first bytes of the key; empty for a parked result
  std::optional<Deadline> parked = {};  // nullopt: it is in the list of earlier feature levels

  // The cluster runs it again by itself, and the next version waits for that.
  bool is_pending_hook() const { return kind == WorkKind::hook && cause != FailureCause::error; }
};

}  // namespace service
