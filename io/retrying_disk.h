// io/retrying_disk.h: a Disk that retries calls that fail because of a temporary resource shortage.
//
// A shortage of file descriptors or memory ends when other code releases some, so it should not stop a member. Use this only in jobs: a
// call blocks for as long as the shortage lasts.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/disk.h"

namespace io::inline lockstep_internal {

class RetryingDisk final : public Disk {
 public:
  // `disk` outlives it.
  explicit RetryingDisk(Disk& disk) : disk_(disk) {}

  base::Result<std::unique_ptr<LogFile>> open_log_file(std::string_view path) override {
    return until_possible([&] { return disk_.open_log_file(path); });
  }
  base::Result<std::unique_ptr<PageFile>> open_page_file(std::string_view path, Open mode) override {
    return until_possible([&] { return disk_.open_page_file(path, mode); });
  }
  base::Status create_directory(std::string_view path) override {
    return until_possible([&] { return disk_.create_directory(path); });
  }
  base::Status rename(std::string_view from, std::string_view to) override {
    return until_possible([&] { return disk_.rename(from, to); });
  }
  base::Status remove(std::string_view path) override {
    return until_possible([&] { return disk_.remove(path); });
  }
  base::Result<bool> exists(std::string_view path) override {
    return until_possible([&] { return disk_.exists(path); });
  }
  base::Result<std::vector<std::string>> list(std::string_view directory) override {
    return until_possible([&] { return disk_.list(directory); });
  }
  base::Status sync_directory(std::string_view directory) override {
    return until_possible([&] { return disk_.sync_directory(directory); });
  }
  base::Result<std::uint64_t> free_bytes() override {
    return until_possible([&] { return disk_.free_bytes(); });
  }
  void rest(base::Duration time) override { disk_.rest(time); }

 private:
  template <typename Attempt>
  auto until_possible(const Attempt& attempt) -> decltype(attempt()) {
    constexpr base::Duration kRestFirst = std::chrono::milliseconds(1);
    constexpr base::Duration kRestLast = std::chrono::milliseconds(100);
    base::Duration rest = kRestFirst;
    for (;;) {
      auto result = attempt();
      if (result.has_value() || result.error().code != base::Code::overloaded) return result;
      disk_.rest(rest);
      rest = std::min(2 * rest, kRestLast);
    }
  }

  Disk& disk_;
};

}  // namespace io
