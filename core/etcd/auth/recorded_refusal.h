// core/etcd/auth/recorded_refusal.h: passes an error that depends on a password through the replay hook (io/replay_hook.h).
//
// A recording may have placeholders for passwords, so a replay uses the recorded outcome.
#pragma once

#include <cstdint>
#include <optional>

#include "core/etcd/node.h"
#include "core/node/errors.h"
#include "io/replay_hook.h"

namespace etcd {

inline std::optional<ErrorId> recorded_refusal(io::ReplayHook& replay_hook, std::optional<ErrorId> refused) {
  const std::uint64_t kept = replay_hook.number(refused ? static_cast<std::uint64_t>(*refused) + 1 : 0);
  return kept == 0 ? std::nullopt : std::optional(static_cast<ErrorId>(kept - 1));
}

}  // namespace etcd
