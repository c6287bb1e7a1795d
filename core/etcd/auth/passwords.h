// core/etcd/auth/passwords.h: bcrypt password hashes, in the format that etcd reads and writes.
//
// Hashing and checking each take 50 ms or more at the default cost, and twice as long per further step. Run them on the PasswordQueue.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/etcd/errors.h"

namespace etcd::inline lockstep_internal {

inline constexpr unsigned kBcryptCostMin = 4;
inline constexpr unsigned kBcryptCostMax = 31;
inline constexpr std::size_t kPasswordSaltBytes = 16;

// Returns "$2a$10$", 22 characters of salt and 31 of hash.
// Requires: refused_password() accepts the password, the cost is 4 to 31, and `salt` is 16 random bytes.
std::string hash_password(std::string_view password, unsigned cost, std::string_view salt);

// Compares in constant time. A malformed hash matches no password.
bool is_password(std::string_view password, const std::string& hash);

// Returns the error if this password cannot be set.
std::optional<ErrorId> refused_password(std::string_view password);

}  // namespace etcd
