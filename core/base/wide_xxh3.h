// core/base/wide_xxh3.h: XXH3 with the wide vectors of x86-64. The results are those of the portable code.
//
// The build compiles wide_xxh3.cc once for each instruction set. xxHash's own dispatcher is missing from most builds of that library.
#pragma once

#include <cstddef>
#include <cstdint>

namespace base::inline lockstep_internal {

struct WideXxh3 {
  struct Halves {
    std::uint64_t high;
    std::uint64_t low;
  };

  std::uint64_t (*hash64)(const char* bytes, std::size_t size, std::uint64_t seed);
  Halves (*hash128)(const char* bytes, std::size_t size, std::uint64_t seed);
};

// Defined only for x86-64. Requires: the processor has these instructions.
extern const WideXxh3 kXxh3Avx2;
extern const WideXxh3 kXxh3Avx512;

}  // namespace base
