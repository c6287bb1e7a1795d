// storage/sqlite/scrub.h: continuously verifies the store's checksums, to find corruption before a request does.
//
//   waiting -> a slice (a job) -> waiting ... -> the last page -> the values in volumes ... -> resting -> the first page ...
//
// Slices run between the store worker's other jobs, so nothing writes the file during a slice. After a complete checkpoint every page,
// including free ones, matches its checksum, and no later checkpoint leaves a torn page. A page that does not match may have a newer copy
// in `-wal`, so it is checked again after the next complete checkpoint has overwritten it.
//
// Reads go through the kernel's page cache, so corruption on the device is found only when the kernel reads the page from it again.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/result.h"
#include "io/callback.h"
#include "io/workers.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/shm.h"
#include "storage/sqlite/writer.h"

namespace sqlite::inline lockstep_internal {

class ScrubJob final : public io::Job {
 public:
  explicit ScrubJob(io::Callback on_finished) : on_finished_(on_finished) {}

  // Prepares to check the next `pages` pages, or as many bytes of values. Requires: pages > 0.
  void prepare(Store& store, Writer& writer, std::uint64_t pages);
  void run() override;
  void finished() override { on_finished_(); }

  // `damaged` means that a page or value does not match its checksum, or cannot be read, in three attempts. After any error, the next
  // slice starts there.
  const base::Status& status() const { return status_; }
  // Whether the slice reached the end. The next one starts at the first page.
  bool is_at_end() const { return next_ == PageNumber{}.value && next_row_ == 0; }

 private:
  base::Status read(io::PageFile& file);
  // Verifies up to `wanted` pages with one read. Leaves next_ at the first page that it has not verified, and returns false at the end of
  // the file.
  base::Result<bool> verify_pages(io::PageFile& file, std::uint64_t wanted);

  const io::Callback on_finished_;
  Store* store_ = nullptr;
  Writer* writer_ = nullptr;
  std::uint64_t pages_ = 0;
  std::uint64_t next_ = PageNumber{}.value;
  std::uint64_t next_row_ = 0;  // not 0: the pages are done
  std::vector<std::byte> buffer_;
  base::Status status_;
};

}  // namespace sqlite
