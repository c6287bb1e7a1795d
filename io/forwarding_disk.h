// io/forwarding_disk.h: a Disk that forwards every call; a base class for disks that override a few.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/disk.h"

namespace io::inline lockstep_internal {

class ForwardingDisk : public Disk {
 public:
  // `disk` outlives it.
  explicit ForwardingDisk(Disk& disk) : disk_(disk) {}
  ForwardingDisk(const ForwardingDisk&) = delete;
  ForwardingDisk& operator=(const ForwardingDisk&) = delete;

  base::Result<std::unique_ptr<LogFile>> open_log_file(std::string_view path) override { return disk_.open_log_file(path); }
  base::Result<std::unique_ptr<PageFile>> open_page_file(std::string_view path, Open mode) override {
    return disk_.open_page_file(path, mode);
  }
  base::Status create_directory(std::string_view path) override { return disk_.create_directory(path); }
  base::Status rename(std::string_view from, std::string_view to) override { return disk_.rename(from, to); }
  base::Status remove(std::string_view path) override { return disk_.remove(path); }
  base::Result<bool> exists(std::string_view path) override { return disk_.exists(path); }
  base::Result<std::vector<std::string>> list(std::string_view directory) override { return disk_.list(directory); }
  base::Status sync_directory(std::string_view directory) override { return disk_.sync_directory(directory); }
  base::Result<std::uint64_t> free_bytes() override { return disk_.free_bytes(); }
  void rest(base::Duration time) override { disk_.rest(time); }

 private:
  Disk& disk_;
};

}  // namespace io
