#include "core/base/hash.h"

#include <xxhash.h>
#if defined(__x86_64__)
#include <immintrin.h>
#endif
#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>  // in its place: the widest vectors that the machine has. The numbers are the same.
#endif

namespace base::inline lockstep_internal {

namespace {
std::string padded(std::uint64_t value) {
  std::string out(16, '0');
  for (std::size_t i = 16; i-- > 0; value >>= 4) out[i] = "0123456789abcdef"[value & 0xf];
  return out;
}

// Debian's build of xxHash returns with the upper halves of the AVX registers in use. Each later change between SSE and AVX instructions
// then stalls the processor, for longer than it takes to hash a small row.
#if defined(__x86_64__)
__attribute__((target("avx"))) void zero_upper_halves() { _mm256_zeroupper(); }

void end_vector_use(std::size_t hashed_bytes) {
  constexpr std::size_t kScalarBytesMax = 240;  // XXH3 uses vectors only above this
  if (hashed_bytes > kScalarBytesMax && __builtin_cpu_supports("avx") != 0) zero_upper_halves();
}
#else
void end_vector_use(std::size_t /*hashed_bytes*/) {}
#endif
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
  const std::uint64_t hash = XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
  end_vector_use(bytes.size());
  return hash;
}

Hash128 hash128(std::string_view bytes, std::uint64_t seed) {
  const XXH128_hash_t hash = XXH3_128bits_withSeed(bytes.data(), bytes.size(), seed);
  end_vector_use(bytes.size());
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
