// storage/bbolt/window.h: a read-ahead buffer over a part of a file.
//
// Pages are small and values may be large. A view causes a read only if the previous read did not already cover it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "storage/bbolt/source.h"

namespace bbolt::inline lockstep_internal {

class Window {
 public:
  // `source` must outlive the window.
  explicit Window(Source& source) : source_(&source) {}

  // Returns `size` bytes at `offset`, valid until the next call. Reads ahead up to `end` if that is near. Fails with `damaged` if the file
  // is too short. Requires: offset + size <= end.
  base::Result<std::string_view> view(std::uint64_t offset, std::size_t size, std::uint64_t end);
  bool has(std::uint64_t offset, std::size_t size) const {
    return offset >= offset_ && size <= bytes_.size() && offset - offset_ <= bytes_.size() - size;
  }

 private:
  Source* source_;
  std::uint64_t offset_ = 0;
  std::string bytes_;
};

}  // namespace bbolt
