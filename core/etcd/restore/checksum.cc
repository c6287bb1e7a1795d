#include "core/etcd/restore/checksum.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/etcd/node.h"
#include "core/node/backup/sha256.h"

namespace etcd {

namespace {

// As Go prints a list of bytes.
std::string listed_bytes(std::string_view bytes) {
  std::string out = "[";
  for (const char byte : bytes) out += (out.size() > 1 ? " " : "") + std::to_string(static_cast<unsigned char>(byte));
  return out + "]";
}

// Exactly `size` bytes.
base::Status read_whole(bbolt::Source& source, std::uint64_t offset, std::size_t size, std::string& into) {
  into.resize(size);
  const base::Result<std::size_t> count = source.read(offset, base::as_writable_bytes(into));
  if (!count) return base::fail(count.error());
  return *count == size ? base::Status() : base::fail(base::Code::damaged, "the file became shorter while it was read");
}

}  // namespace

base::Status check_checksum(bbolt::Source& source) {
  const base::Result<std::uint64_t> size = source.size();
  if (!size) return base::fail(size.error());
  if (*size % kChecksumAlignment != kChecksumBytes) {
    return base::fail(base::Code::damaged,
                      "snapshot missing hash but --skip-hash-check=false; a file that was copied from a data directory has none, "
                      "and is restored with --skip-hash-check");
  }
  const std::uint64_t end = *size - kChecksumBytes;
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

}  // namespace etcd
