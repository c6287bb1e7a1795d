// io/real/disk.h: files and names under one data directory.
#pragma once

#include <atomic>
#include <memory>

#include "io/disk.h"
#include "io/real/data_directory.h"
#include "io/real/held_directories.h"
#include "io/real/loop.h"
#include "io/real/space_reclaimer.h"
#include "io/real/sync_fate.h"
#include "io/real/wal_thread.h"

namespace io::real::inline lockstep_internal {

// Directories are created 0700, files 0600. Page files and directory operations may be used by jobs, off the loop;
// log files belong to the loop. A failed sync condemns the whole disk (sync_fate.h). Directories that were synced or listed once stay open.
class RealDisk final : public io::Disk {
 public:
  // `directory` outlives the disk.
  RealDisk(RealLoop& loop, const DataDirectory& directory);

  base::Result<std::unique_ptr<LogFile>> open_log_file(std::string_view path) override;
  base::Result<std::unique_ptr<PageFile>> open_page_file(std::string_view path, Open mode) override;
  base::Status create_directory(std::string_view path) override;
  base::Status rename(std::string_view from, std::string_view to) override;
  base::Status remove(std::string_view path) override;
  base::Result<bool> exists(std::string_view path) override;
  base::Result<std::vector<std::string>> list(std::string_view directory) override;
  base::Status sync_directory(std::string_view directory) override;
  base::Result<std::uint64_t> free_bytes() override { return directories_.free_bytes(reclaimer_); }
  void rest(base::Duration time) override;

  // Nothing is made durable any more, and the calls for it succeed (sync_fate.h).
  void skip_syncs() { fate_->skip(); }

  // Log files go dead: see WalThread::abandon(). Calls no longer wait for a resource shortage to end.
  void abandon();

 private:
  base::Result<File> open_file(std::string_view path, int flags);
  // What a call that opens, or changes names, ends with.
  std::unexpected<base::Error> failed(const char* operation, const std::string& path) const;

  const DataDirectory& directory_;
  HeldDirectories directories_;
  std::atomic<bool> is_abandoned_ = false;
  std::shared_ptr<SyncFate> fate_ = std::make_shared<SyncFate>();
  SpaceReclaimer reclaimer_{fate_};
  WalThread wal_thread_;
};

}  // namespace io::real
