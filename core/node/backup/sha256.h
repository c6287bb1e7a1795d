// core/node/backup/sha256.h: the SHA-256 checksum at the end of a backup (backup reference §1).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <openssl/sha.h>

namespace node::inline lockstep_internal {

inline constexpr std::size_t kChecksumBytes = 32;
// A backup is whole pages, and its checksum: so its size tells whether there is one.
inline constexpr std::uint64_t kChecksumAlignment = 512;

class Sha256 {
 public:
  Sha256();
  void add(std::string_view bytes);
  // Returns the digest of all bytes so far, which is kChecksumBytes long. More bytes may be added afterwards.
  std::string value() const;

 private:
  SHA256_CTX context_;
};

}  // namespace node
