// core/base/source.h: the interface for reading a file at any offset, such as a backup.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"

namespace base::inline lockstep_internal {

class Source {
 public:
  // Fills `into` from `offset`. Returns the number of bytes read, which is smaller at the end of the file.
  virtual Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) = 0;
  virtual Result<std::uint64_t> size() = 0;

 protected:
  ~Source() = default;
};

class MemorySource final : public Source {
 public:
  explicit MemorySource(std::string bytes) : bytes_(std::move(bytes)) {}

  Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    if (offset >= bytes_.size()) return std::size_t{0};
    const std::string_view rest = std::string_view(bytes_).substr(static_cast<std::size_t>(offset), into.size());
    std::transform(rest.begin(), rest.end(), into.begin(), [](char byte) { return static_cast<std::byte>(byte); });
    return rest.size();
  }
  Result<std::uint64_t> size() override { return std::uint64_t{bytes_.size()}; }

 private:
  const std::string bytes_;
};

}  // namespace base
