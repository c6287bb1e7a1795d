#include "core/base/wide_xxh3.h"

#include <string>

#include "core/base/hash.h"
#include "property_tests/property.h"

namespace base {

namespace {

// Hashes each size up to several of XXH3's blocks, with a seed and without. The expected sums are those of libxxhash 0.8.1.
void check_published_hashes(const WideXxh3& functions) {
  std::string bytes(5000, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i * 7 % 251);
  std::uint64_t sum64 = 0;
  Hash128 sum128;
  for (std::size_t size = 0; size <= bytes.size(); ++size) {
    for (const std::uint64_t seed : {std::uint64_t{0}, std::uint64_t{size}}) {
      sum64 += functions.hash64(bytes.data(), size, seed);
      const WideXxh3::Halves hash = functions.hash128(bytes.data(), size, seed);
      sum128.add({hash.high, hash.low});
    }
  }
  CHECK_EQ(sum64, 0xfdc32d661d1730a5U);
  CHECK_EQ(to_text(sum128), "fd4aeb2619678656aa8f689e19f886b0");
}

}  // namespace

TEST_CASE("hashes of all sizes are the published ones, whichever instructions compute them") {
  check_published_hashes({.hash64 = [](const char* bytes, std::size_t size, std::uint64_t seed) { return hash64({bytes, size}, seed); },
                          .hash128 =
                              [](const char* bytes, std::size_t size, std::uint64_t seed) {
                                const Hash128 hash = hash128({bytes, size}, seed);
                                return WideXxh3::Halves{hash.high, hash.low};
                              }});
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2") != 0) check_published_hashes(kXxh3Avx2);
  if (__builtin_cpu_supports("avx512f") != 0) check_published_hashes(kXxh3Avx512);
#endif
}

}  // namespace base
