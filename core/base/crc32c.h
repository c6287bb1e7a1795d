// core/base/crc32c.h: CRC-32C (Castagnoli), for numbers that others compute too. Our own formats use hash.h.
#pragma once

#include <cstdint>
#include <string_view>

namespace base::inline lockstep_internal {

class Crc32c {
 public:
  Crc32c() = default;
  // Continues the checksum that had this value().
  explicit Crc32c(std::uint32_t value) : state_(~value) {}
  void add(std::string_view bytes);
  // The same by a table, on machines whose instructions do not know it.
  void add_by_table(std::string_view bytes);
  // As add() of `size` bytes whose own checksum is `checksum`, without reading them. Requires: size < 2^40.
  void add_checksum(std::uint32_t checksum, std::uint64_t size);
  std::uint32_t value() const { return ~state_; }

 private:
  std::uint32_t state_ = ~std::uint32_t{0};
};

}  // namespace base
