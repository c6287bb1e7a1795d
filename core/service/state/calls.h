// core/service/state/calls.h: evaluates the commands that a client or an operator waits for: writes, sessions and edits.
//
// Invariant: the changes of a write and the row that remembers its response, in a session or under a key, are in one transaction.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/service/state/growth.h"
#include "core/service/state/handler_runner.h"
#include "core/service/state/idempotency_keys.h"

namespace service::inline lockstep_internal {

class Calls {
 public:
  // All references outlive it.
  Calls(const io::World& world, State& state, HandlerRunner& handlers) : world_(world), state_(state), handlers_(handlers) {}

  // What this member has left if it adds so many bytes. Without a function, it has enough.
  void set_room(std::function<node::Room(std::size_t bytes)> room_for) { room_for_ = std::move(room_for); }

  // These evaluate the commands of their names, and leave their changes in the entry's transaction. An error is the disk's.
  base::Status call(EntryContext& entry);
  void open_session(EntryContext& entry);
  void close_session(EntryContext& entry);
  base::Status edit(EntryContext& entry);

  struct Trial {
    std::optional<std::string> waits_for;  // an encoded ReadSet
    std::optional<Answer> refusal = {};    // the call must not reach the log
  };
  // Finds out whether a call would wait now, and changes nothing. An error is the disk's, unless `fetch` wants rows.
  base::Result<Trial> try_call(std::string_view command, std::string_view caller, RowFetch& fetch);

 private:
  // Measures how much the open transaction adds. It fails only on a disk error.
  base::Result<Growth> growth(const EarlierRules* earlier);
  void remember(EntryContext& entry, Sessions& sessions, IdempotencyKeys& keys);
  base::Status refuse_for_room(EntryContext& entry);

  const io::World& world_;
  State& state_;
  HandlerRunner& handlers_;
  std::function<node::Room(std::size_t bytes)> room_for_;
};

}  // namespace service
