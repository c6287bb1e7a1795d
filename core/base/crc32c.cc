#include "core/base/crc32c.h"

#include <array>
#include <cstddef>
#include <cstring>
#if defined(__x86_64__)
#include <nmmintrin.h>
#endif

#include "core/base/assert.h"

namespace base::inline lockstep_internal {

namespace {

constexpr std::uint32_t kPolynomial = 0x82F63B78U;  // reflected
constexpr std::size_t kSlices = 8;

using Table = std::array<std::uint32_t, 256>;

// tables[k][b]: the remainder of byte b followed by k zero bytes, so that eight bytes are taken at once.
constexpr std::array<Table, kSlices> make_tables() {
  std::array<Table, kSlices> tables{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t remainder = byte;
    for (int bit = 0; bit < 8; ++bit) remainder = (remainder >> 1U) ^ ((remainder & 1U) != 0 ? kPolynomial : 0U);
    tables[0][byte] = remainder;
  }
  for (std::size_t k = 1; k < kSlices; ++k) {
    for (std::size_t byte = 0; byte < 256; ++byte) {
      const std::uint32_t before = tables[k - 1][byte];
      tables[k][byte] = (before >> 8U) ^ tables[0][before & 0xffU];
    }
  }
  return tables;
}

constexpr std::array<Table, kSlices> kTables = make_tables();

// Of polynomials modulo kPolynomial. The highest bit is the coefficient of x^0.
constexpr std::uint32_t multiply(std::uint32_t a, std::uint32_t b) {
  std::uint32_t product = 0;
  for (; a != 0; a <<= 1U) {
    product ^= b & (0U - (a >> 31U));
    b = (b >> 1U) ^ (kPolynomial & (0U - (b & 1U)));
  }
  return product;
}

// shifts[k][n]: x^(8 × n × 256^k), by which a checksum is multiplied when that many bytes follow.
constexpr std::array<Table, 5> make_shifts() {
  std::array<Table, 5> shifts{};
  std::uint32_t step = 1U << 23U;  // x^8
  for (Table& table : shifts) {
    table[0] = 1U << 31U;
    for (std::size_t n = 1; n < table.size(); ++n) table[n] = multiply(table[n - 1], step);
    step = multiply(table.back(), step);
  }
  return shifts;
}

constexpr std::array<Table, 5> kShifts = make_shifts();

#if defined(__x86_64__)
__attribute__((target("sse4.2"))) std::uint32_t crc_by_instruction(std::uint32_t state, std::string_view bytes) {
  std::uint64_t wide = state;
  for (; bytes.size() >= sizeof wide; bytes.remove_prefix(sizeof wide)) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes.data(), sizeof word);
    wide = _mm_crc32_u64(wide, word);
  }
  auto narrow = static_cast<std::uint32_t>(wide);
  for (const char byte : bytes) narrow = _mm_crc32_u8(narrow, static_cast<unsigned char>(byte));
  return narrow;
}
#endif

}  // namespace

void Crc32c::add(std::string_view bytes) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("sse4.2") != 0) {
    state_ = crc_by_instruction(state_, bytes);
    return;
  }
#endif
  add_by_table(bytes);
}

void Crc32c::add_checksum(std::uint32_t checksum, std::uint64_t size) {
  std::uint32_t shifted = value();
  for (std::size_t k = 0; size != 0; ++k, size >>= 8U) {
    ASSERT(k < kShifts.size());
    shifted = multiply(kShifts[k][size & 0xffU], shifted);
  }
  state_ = ~(shifted ^ checksum);
}

void Crc32c::add_by_table(std::string_view bytes) {
  const auto at = [&](std::size_t i) { return static_cast<std::uint32_t>(static_cast<unsigned char>(bytes[i])); };
  while (bytes.size() >= kSlices) {
    const std::uint32_t low = state_ ^ (at(0) | at(1) << 8U | at(2) << 16U | at(3) << 24U);
    state_ = kTables[7][low & 0xffU] ^ kTables[6][low >> 8U & 0xffU] ^ kTables[5][low >> 16U & 0xffU] ^
             kTables[4][low >> 24U] ^ kTables[3][at(4)] ^ kTables[2][at(5)] ^ kTables[1][at(6)] ^ kTables[0][at(7)];
    bytes.remove_prefix(kSlices);
  }
  for (const char byte : bytes) {
    state_ = (state_ >> 8U) ^ kTables[0][(state_ ^ static_cast<unsigned char>(byte)) & 0xffU];
  }
}

}  // namespace base
