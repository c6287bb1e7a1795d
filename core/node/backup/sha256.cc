#include "core/node/backup/sha256.h"

#include "core/base/assert.h"

// ids.cc explains why this does not use EVP. In a unity build, an earlier file may have included this header already.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace node::inline lockstep_internal {

static_assert(kChecksumBytes == SHA256_DIGEST_LENGTH);

Sha256::Sha256() { ASSERT(SHA256_Init(&context_) == 1); }

void Sha256::add(std::string_view bytes) { ASSERT(SHA256_Update(&context_, bytes.data(), bytes.size()) == 1); }

std::string Sha256::value() const {
  SHA256_CTX copy = context_;
  std::string digest(kChecksumBytes, '\0');
  ASSERT(SHA256_Final(reinterpret_cast<unsigned char*>(digest.data()), &copy) == 1);
  return digest;
}

}  // namespace node

#pragma GCC diagnostic pop
