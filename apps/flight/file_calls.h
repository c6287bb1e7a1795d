// apps/flight/file_calls.h: files of a recording, which lie outside any world.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/descriptor.h"

namespace flight {

using io::real::Descriptor;

// What they create has the mode of a member's files.
base::Result<Descriptor> open_file(const std::string& path, int flags);
base::Status make_directory(const std::string& path);
base::Status write_file(const std::string& path, std::string_view bytes);
base::Result<std::string> read_file(const std::string& path);

// False: errno says why. A signal handler may call it.
bool write_at(int file, std::uint64_t offset, std::string_view bytes);
// Up to `size` bytes: fewer where the file ends.
base::Status read_at(int file, std::uint64_t offset, std::size_t size, std::string& into);
// Makes the empty file `to` so long, with what `from` has of these bytes. Long runs of zeros take no room.
base::Status copy_bytes(int from, int to, std::uint64_t size);

std::uint64_t size_of(int file);
// On the file system of this path; as many as can be where the system does not tell.
std::uint64_t free_bytes_at(const std::string& path);
void remove_tree(const std::string& path);

// With the reason that errno has.
tl::unexpected<base::Error> system_failure(const std::string& what);

}  // namespace flight
