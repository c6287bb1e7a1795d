#include "core/node/restore/checksum.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/node/backup/sha256.h"

namespace node::inline lockstep_internal {

namespace {

// Formats the bytes as Go prints a byte slice: `[1 2 3]`.
std::string listed_bytes(std::string_view bytes) {
  std::string out = "[";
  for (const char byte : bytes) out += (out.size() > 1 ? " " : "") + std::to_string(static_cast<unsigned char>(byte));
  return out + "]";
}

}  // namespace

base::Status read_whole(base::Source& source, std::uint64_t offset, std::size_t size, std::string& into) {
  into.resize(size);
  const base::Result<std::size_t> count = source.read(offset, base::as_writable_bytes(into));
  if (!count) return base::fail(count.error());
  return *count == size ? base::Status() : base::fail(base::Code::damaged, "the file became shorter while it was read");
}

base::Status check_sha256(base::Source& source, std::uint64_t end) {
  constexpr std::uint64_t kPortionBytes = 1U << 20U;
  Sha256 sum;
  std::string bytes;
  for (std::uint64_t offset = 0; offset < end; offset += bytes.size()) {
    if (base::Status read = read_whole(source, offset, static_cast<std::size_t>(std::min(kPortionBytes, end - offset)), bytes); !read)
      return read;
    sum.add(bytes);
  }
  if (base::Status read = read_whole(source, end, kChecksumBytes, bytes); !read) return read;
  const std::string found = sum.value();
  if (found == bytes) return {};
  return base::fail(base::Code::damaged,
                    "expected sha256 " + listed_bytes(bytes) + ", got " + listed_bytes(found) + ": the file is corrupt; use another copy");
}

}  // namespace node
