// core/etcd/auth/recorded_refusal.h: passes an error that depends on a password through the replay hook (io/replay_hook.h).
//
// A recording may have placeholders for passwords, so a replay uses the recorded outcome.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "core/etcd/errors.h"
#include "io/replay_hook.h"

namespace etcd::inline lockstep_internal {

inline std::optional<ErrorId> recorded_refusal(io::ReplayHook& replay_hook, std::optional<ErrorId> refused) {
  const std::span<const WireError> errors = all_errors();
  // 0 stands for no error, and 1 for the first of the list.
  const std::uint64_t recorded = replay_hook.number(refused ? refused->number() + 1 : 0);
  if (recorded == 0) return std::nullopt;
  // A token provider may return an error that is not in the list.
  if (recorded > errors.size()) return refused.value_or(ErrorId::auth_failed);
  return errors[recorded - 1];
}

}  // namespace etcd
