// core/etcd/author.h: the origin of a command, which is either a client (possibly anonymous) or a member acting on its own.
#pragma once

#include <cstdint>
#include <string>

#include "core/etcd/token_provider.h"
#include "core/replica/state_machine.h"

namespace etcd::inline lockstep_internal {

struct Author {
  node::Credential credential;
  bool is_member = false;
};

// The auth revision that marks a member's own command in the log (docs/formats/command.md).
inline constexpr std::uint64_t kMemberRevision = UINT64_MAX;
inline Author author_of(const replica::Requester& requester) {
  if (requester.user.empty() && requester.auth_revision == kMemberRevision) return {{}, true};
  return {{std::string(requester.user), requester.auth_revision}, false};
}

}  // namespace etcd
