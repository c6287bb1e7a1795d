#include "storage/bbolt/window.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace bbolt::inline lockstep_internal {

namespace {
constexpr std::size_t kReadAheadBytes = 64U << 10U;
}

base::Result<std::string_view> Window::view(std::uint64_t offset, std::size_t size, std::uint64_t end) {
  ASSERT(size <= end && offset <= end - size);
  if (!has(offset, size)) {
    // Release the buffer of a large value when the next small one is read.
    if (bytes_.capacity() > 4 * kReadAheadBytes && size <= kReadAheadBytes) std::string().swap(bytes_);
    const std::uint64_t ahead = std::min<std::uint64_t>(end - offset, kReadAheadBytes);
    bytes_.resize(std::max(size, static_cast<std::size_t>(ahead)));
    offset_ = offset;
    const base::Result<std::size_t> count = source_->read(offset, base::as_writable_bytes(bytes_));
    if (!count) {
      bytes_.clear();
      return base::fail(count.error());
    }
    bytes_.resize(*count);
    if (*count < size) return base::fail(base::Code::damaged, "the file ends at byte " + std::to_string(offset + *count));
  }
  return std::string_view(bytes_).substr(static_cast<std::size_t>(offset - offset_), size);
}

}  // namespace bbolt
