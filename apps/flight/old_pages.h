// apps/flight/old_pages.h: preserves a member's files as they were when the recording began, without copying them.
//
// A hard link preserves a file that the member renames or removes. When the member writes to a file, each page is saved before its first
// change. Only jobs write pages, truncate files and open WAL files, so the event loop never waits for this.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "apps/flight/blocks.h"
#include "apps/flight/recording.h"
#include "io/forwarding_disk.h"

namespace flight {

class CopyOnWriteDisk final : public io::ForwardingDisk {
 public:
  // `disk` must outlive this object. A job calls `on_lost` if it cannot save an old page; the member's write still proceeds.
  CopyOnWriteDisk(io::Disk& disk, std::function<void(const std::string& why)> on_lost)
      : ForwardingDisk(disk), on_lost_(std::move(on_lost)) {}

  // Links the WAL and the stores into the recording, or copies them across file systems. Call it before the member opens any file.
  base::Result<std::vector<KeptFile>> keep(const std::string& data_directory, const std::string& recording);
  // Stops saving pages and releases the file of old pages. Thread-safe.
  void discard();

  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view path) override;
  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override;
  base::Status rename(std::string_view from, std::string_view to) override;
  base::Status remove(std::string_view path) override;

 private:
  struct Linked {
    std::uint32_t number = 0;    // index into Head::files
    std::uint64_t size = 0;      // when the recording began
    std::vector<bool> is_saved;  // by page
  };
  class File;

  base::Status keep_file(const std::string& from, const std::string& to, KeptFile& file, std::uint32_t number);
  std::shared_ptr<Linked> find(std::string_view path);
  void save(Linked& linked, io::PageFile& file, std::uint64_t begin, std::uint64_t end);
  void sync();

  const std::function<void(const std::string&)> on_lost_;
  std::mutex names_mutex_;  // the event loop takes it, so never hold it during disk I/O
  std::map<std::string, std::shared_ptr<Linked>, std::less<>> linked_;
  std::mutex pages_mutex_;
  std::optional<BlockWriter> pages_;
  std::uint64_t synced_ = 0;
};

// Writes the saved pages from the file at `path` into the copies of the kept files. A copied recording has no such file.
base::Status put_back_old_pages(const std::string& path, const std::vector<Descriptor>& copies);

}  // namespace flight
