// io/real/file.h: one open file, positioned and synchronous. Page files and the log thread stand on it.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "core/base/result.h"
#include "io/disk.h"
#include "io/real/descriptor.h"
#include "io/real/sync_fate.h"
#include "io/real/writeback.h"

namespace io::real::inline lockstep_internal {

// Interrupted calls are repeated and short ones continued, except for a sync, whose every failure is final. For memory that the kernel
// lacks a read and a write wait for some seconds.
// A full device, an exhausted quota and the process's own limit on file sizes are all no_space. A read that the device or the
// file system cannot deliver is `damaged`.
class File {
 public:
  // `path` is for error texts.
  File(Descriptor descriptor, std::string path, std::shared_ptr<SyncFate> fate);

  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into);
  // Whether the last read had to wait for the device. False on a file system that does not tell.
  bool has_waited() const { return has_waited_; }
  // As io::PageFile::read_at_once().
  base::Result<std::size_t> read_at_once(std::uint64_t offset, std::span<std::byte> into);
  base::Status write(std::uint64_t offset, std::span<const std::byte> data);
  base::Status truncate(std::uint64_t size);
  base::Status sync();
  base::Result<std::uint64_t> size();

 private:
  // As pread(), of what memory has; EAGAIN: the device would have to bring some of it. Requires: tells_waits_.
  ssize_t read_from_memory(std::uint64_t offset, std::span<std::byte> into);
  // As pread(), and notes whether it waited.
  ssize_t read_some(std::uint64_t offset, std::span<std::byte> into);
  std::unexpected<base::Error> failed(const char* operation) const;
  // After a call that failed: whether the same one is worth another try, perhaps after a rest. `rest_count`: of one read or write.
  static bool is_worth_another_try(int& rest_count);

  Descriptor descriptor_;
  std::string path_;
  std::shared_ptr<SyncFate> fate_;
  Writeback writeback_;
  bool tells_waits_ = true;
  bool has_waited_ = false;
};

class RealPageFile final : public io::PageFile {
 public:
  explicit RealPageFile(File file) : file_(std::move(file)) {}
  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override { return file_.read(offset, into); }
  bool has_waited() const override { return file_.has_waited(); }
  base::Result<std::size_t> read_at_once(std::uint64_t offset, std::span<std::byte> into) override {
    return file_.read_at_once(offset, into);
  }
  base::Status write(std::uint64_t offset, std::span<const std::byte> data) override { return file_.write(offset, data); }
  base::Status truncate(std::uint64_t size) override { return file_.truncate(size); }
  base::Status sync() override { return file_.sync(); }
  base::Result<std::uint64_t> size() override { return file_.size(); }

 private:
  File file_;
};

}  // namespace io::real
