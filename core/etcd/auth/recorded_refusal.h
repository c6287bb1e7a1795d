// core/etcd/auth/recorded_refusal.h: a refusal that follows from a password, as the witness has it (io/replay_hook.h).
#pragma once

#include <cstdint>
#include <optional>

#include "core/etcd/errors.h"
#include "io/replay_hook.h"

namespace etcd {

inline std::optional<ErrorId> recorded_refusal(io::ReplayHook& replay_hook, std::optional<ErrorId> refused) {
  const std::uint64_t kept = replay_hook.number(refused ? static_cast<std::uint64_t>(*refused) + 1 : 0);
  return kept == 0 ? std::nullopt : std::optional(static_cast<ErrorId>(kept - 1));
}

}  // namespace etcd
