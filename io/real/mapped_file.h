// io/real/mapped_file.h: a small file in shared memory, whose bytes survive any death of the process without a system call.
//
// The kernel writes them to the disk when it likes, so after a power loss each sector may have any earlier content.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "core/base/result.h"

namespace io::real::inline lockstep_internal {

class MappedFile {
 public:
  // `path` is relative to the descriptor `directory`. A new file has zeros. Its blocks are allocated, so a full disk fails no later store.
  static base::Result<std::unique_ptr<MappedFile>> open(int directory, const char* path, std::size_t size);
  MappedFile(const MappedFile&) = delete;
  MappedFile& operator=(const MappedFile&) = delete;
  ~MappedFile();

  // They begin at a page boundary.
  std::span<std::byte> bytes() const { return bytes_; }

 private:
  explicit MappedFile(std::span<std::byte> bytes) : bytes_(bytes) {}

  const std::span<std::byte> bytes_;
};

}  // namespace io::real
