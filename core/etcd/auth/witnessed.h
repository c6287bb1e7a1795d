// core/etcd/auth/witnessed.h: a refusal that follows from a password, as the witness has it (io/witness.h).
#pragma once

#include <cstdint>
#include <optional>

#include "core/etcd/errors.h"
#include "io/witness.h"

namespace etcd {

inline std::optional<ErrorId> witnessed(io::Witness& witness, std::optional<ErrorId> refused) {
  const std::uint64_t kept = witness.number(refused ? static_cast<std::uint64_t>(*refused) + 1 : 0);
  return kept == 0 ? std::nullopt : std::optional(static_cast<ErrorId>(kept - 1));
}

}  // namespace etcd
