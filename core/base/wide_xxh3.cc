// This file must use no inline function of the standard library. The linker could give its copy, which has instructions that the
// processor may lack, to the whole program.
#include "core/base/wide_xxh3.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace base::inline lockstep_internal {

namespace {

std::uint64_t wide_hash64(const char* bytes, std::size_t size, std::uint64_t seed) { return XXH3_64bits_withSeed(bytes, size, seed); }

WideXxh3::Halves wide_hash128(const char* bytes, std::size_t size, std::uint64_t seed) {
  const XXH128_hash_t hash = XXH3_128bits_withSeed(bytes, size, seed);
  return {.high = hash.high64, .low = hash.low64};
}

}  // namespace

const WideXxh3 LOCKSTEP_WIDE_XXH3 = {.hash64 = wide_hash64, .hash128 = wide_hash128};

}  // namespace base
