#include "core/etcd/restore/checksum.h"

#include <cstdint>

#include "core/node/backup/sha256.h"
#include "core/node/restore/checksum.h"

namespace etcd::inline lockstep_internal {

base::Status check_checksum(bbolt::Source& source) {
  const base::Result<std::uint64_t> size = source.size();
  if (!size) return base::fail(size.error());
  if (*size % node::kChecksumAlignment != node::kChecksumBytes) {
    return base::fail(base::Code::damaged,
                      "snapshot missing hash but --skip-hash-check=false; a file that was copied from a data directory has none, "
                      "and is restored with --skip-hash-check");
  }
  return node::check_sha256(source, *size - node::kChecksumBytes);
}

}  // namespace etcd
