#include "core/peer/sealed.h"

#include "core/base/codec.h"
#include "core/base/hash.h"

namespace peer::inline lockstep_internal {

namespace {

constexpr std::size_t kCallSealBytes = 8;

std::string seal_of(std::string_view bytes, std::string_view purpose) {
  std::string seal;
  base::ByteWriter(seal).u64(base::hash64(bytes, base::hash64(purpose)));
  return seal;
}

}  // namespace

std::string seal(std::string_view bytes, std::string_view purpose) { return seal_of(bytes, purpose).append(bytes); }

std::optional<std::string_view> unseal(std::string_view sealed, std::string_view purpose) {
  if (sealed.size() < kCallSealBytes) return std::nullopt;
  const std::string_view bytes = sealed.substr(kCallSealBytes);
  if (sealed.substr(0, kCallSealBytes) != seal_of(bytes, purpose)) return std::nullopt;
  return bytes;
}

}  // namespace peer
