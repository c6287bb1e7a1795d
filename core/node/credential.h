// core/node/credential.h: the identity of an authenticated client.
#pragma once

#include <cstdint>
#include <string>

namespace node::inline lockstep_internal {

// A user, and the auth revision at which the cluster authenticated that user. An empty name means an anonymous client.
struct Credential {
  std::string user;
  std::uint64_t auth_revision = 0;
  friend bool operator==(const Credential&, const Credential&) = default;
};

}  // namespace node
