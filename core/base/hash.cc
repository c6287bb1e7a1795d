#include "core/base/hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "core/base/text.h"
#include "core/base/wide_xxh3.h"

namespace base::inline lockstep_internal {

namespace {
std::string padded(std::uint64_t value) {
  const std::string digits = hex(value);
  return std::string(16 - digits.size(), '0') + digits;
}

// Returns the widest vectors that the processor has, or null if the portable code is as fast.
const WideXxh3* wide_xxh3_for([[maybe_unused]] std::size_t size) {
#if defined(__x86_64__)
  constexpr std::size_t kScalarBytesMax = 240;  // XXH3 uses vectors only above this
  if (size <= kScalarBytesMax) return nullptr;
  if (__builtin_cpu_supports("avx512f") != 0) return &kXxh3Avx512;
  if (__builtin_cpu_supports("avx2") != 0) return &kXxh3Avx2;
#endif
  return nullptr;
}
}  // namespace

void Hash128::add(const Hash128& other) {
  low += other.low;
  high += other.high + (low < other.low ? 1 : 0);
}

void Hash128::remove(const Hash128& other) {
  const bool borrow = low < other.low;
  low -= other.low;
  high -= other.high + (borrow ? 1 : 0);
}

std::string to_text(const Hash128& hash) { return padded(hash.high) + padded(hash.low); }

std::uint64_t hash64(std::string_view bytes, std::uint64_t seed) {
  if (const WideXxh3* wide = wide_xxh3_for(bytes.size())) return wide->hash64(bytes.data(), bytes.size(), seed);
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

Hash128 hash128(std::string_view bytes, std::uint64_t seed) {
  if (const WideXxh3* wide = wide_xxh3_for(bytes.size())) {
    const WideXxh3::Halves hash = wide->hash128(bytes.data(), bytes.size(), seed);
    return {hash.high, hash.low};
  }
  const XXH128_hash_t hash = XXH3_128bits_withSeed(bytes.data(), bytes.size(), seed);
  return {hash.high64, hash.low64};
}

void Digest::fold(std::string_view bytes) {
  const Hash128 part = hash128(bytes, bytes.size());
  fold(part.high);
  fold(part.low);
}

void Digest::fold(std::uint64_t value) {
  const std::uint64_t high = mix64(state_.high ^ value, state_.low);
  state_.low = mix64(state_.low + value, high);
  state_.high = high;
}

}  // namespace base
