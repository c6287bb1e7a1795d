// apps/lib/flight/file_calls.h: file helpers for recordings, which bypass the world's io::Disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "io/real/descriptor.h"

namespace flight::inline lockstep_internal {

using io::real::Descriptor;

// New files and directories get the same modes as the member's.
base::Result<Descriptor> open_file(const std::string& path, int flags);
base::Status make_directory(const std::string& path);

// Returns false and sets errno on failure. Async-signal-safe.
bool write_at(int file, std::uint64_t offset, std::string_view bytes);
// Reads up to `size` bytes, or fewer at the end of the file.
base::Status read_at(int file, std::uint64_t offset, std::size_t size, std::string& into);
// Copies up to `size` bytes into the empty file `to`, and extends it to `size`. Long runs of zeros become holes.
base::Status copy_bytes(int from, int to, std::uint64_t size);

std::uint64_t size_of(int file);

using FileId = std::pair<std::uint64_t, std::uint64_t>;  // device and inode
struct FileStatus {
  FileId id;
  std::uint64_t size = 0;
};
std::optional<FileStatus> status_of(const std::string& path);

// The free space of the file system that contains `path`, or UINT64_MAX if it is unknown.
std::uint64_t free_bytes_at(const std::string& path);
void remove_tree(const std::string& path);

// Returns an error for `what` with the reason from errno.
std::unexpected<base::Error> system_failure(const std::string& what);

}  // namespace flight
