// apps/flight/old_pages.h: keeps a member's files as they were when the recording began, without copying them.
//
// A hard link keeps a file that the member renames or removes. Of a file that it writes to, each page is saved before it first changes.
// Only jobs write pages, truncate and open log files, so the loop never waits for this.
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
  // `disk` outlives it. A job calls `on_lost` when an old page cannot be saved; the member's write goes on all the same.
  CopyOnWriteDisk(io::Disk& disk, std::function<void(const std::string& why)> on_lost)
      : ForwardingDisk(disk), on_lost_(std::move(on_lost)) {}

  // Before the member opens anything. Links the log and the stores into the recording, or copies those of another file system.
  base::Result<std::vector<KeptFile>> keep(const std::string& data_directory, const std::string& recording);
  // Saves nothing more, and frees the room of the old pages. Any thread may call it.
  void discard();

  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view path) override;
  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override;
  base::Status rename(std::string_view from, std::string_view to) override;
  base::Status remove(std::string_view path) override;

 private:
  struct Linked {
    std::uint32_t number = 0;    // among the kept files
    std::uint64_t size = 0;      // as it was
    std::vector<bool> is_saved;  // by page
  };
  class File;

  base::Status keep_file(const std::string& from, const std::string& to, KeptFile& file, std::uint32_t number);
  std::shared_ptr<Linked> find(std::string_view path);
  void save(Linked& linked, io::PageFile& file, std::uint64_t begin, std::uint64_t end);
  void sync();

  const std::function<void(const std::string&)> on_lost_;
  std::mutex names_mutex_;  // the loop takes this one, and nobody holds it over a call of the disk
  std::map<std::string, std::shared_ptr<Linked>, std::less<>> linked_;
  std::mutex pages_mutex_;
  std::optional<BlockWriter> pages_;
  std::uint64_t synced_ = 0;
};

// Writes them into the copies of the kept files. A recording that was copied has no such file.
base::Status put_back_old_pages(const std::string& path, const std::vector<Descriptor>& copies);

}  // namespace flight
