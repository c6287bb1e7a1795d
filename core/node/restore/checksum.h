// core/node/restore/checksum.h: verifies the SHA-256 at the end of a backup (backup reference §1).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/result.h"
#include "core/base/source.h"

namespace node::inline lockstep_internal {

// Replaces `into` with exactly `size` bytes. `damaged`: the file ends before them.
base::Status read_whole(base::Source& source, std::uint64_t offset, std::size_t size, std::string& into);

// Verifies that the checksum at the offset `end` is that of the bytes before it. `damaged`, in etcd's words: it is not.
base::Status check_sha256(base::Source& source, std::uint64_t end);

}  // namespace node
