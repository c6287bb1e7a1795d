// apps/lib/hosting/dump/read_only_disk.h: a data directory that no call can change.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/disk.h"
#include "io/real/data_directory.h"

namespace hosting::dump::inline lockstep_internal {

// It opens files only for reading. A missing file that a caller would create reads as an empty one, because SQLite always opens `db-wal`.
class ReadOnlyDisk final : public io::Disk {
 public:
  // `directory` outlives the disk.
  explicit ReadOnlyDisk(const io::real::DataDirectory& directory) : directory_(directory) {}

  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override;
  base::Result<bool> exists(std::string_view path) override;
  base::Result<std::vector<std::string>> list(std::string_view directory) override;
  base::Status sync_directory(std::string_view /*directory*/) override { return {}; }
  base::Result<std::uint64_t> free_bytes() override { return std::uint64_t{0}; }
  void rest(base::Duration time) override;

  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view path) override { return refuse(path); }
  base::Status create_directory(std::string_view path) override { return refuse(path); }
  base::Status rename(std::string_view from, std::string_view /*to*/) override { return refuse(from); }
  base::Status remove(std::string_view path) override { return refuse(path); }

 private:
  static std::unexpected<base::Error> refuse(std::string_view path);
  std::string whole_path(std::string_view path) const { return directory_.path() + "/" + std::string(path); }

  const io::real::DataDirectory& directory_;
};

}  // namespace hosting::dump
