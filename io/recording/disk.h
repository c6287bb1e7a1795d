// io/recording/disk.h: records and replays the result of each io::Disk call.
//
// The bytes of a read are recorded only if Context::is_complete. Otherwise a replay repeats every change on a copy of the files, and reads
// from that copy.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/disk.h"
#include "io/recording/context.h"
#include "io/recording/loop.h"

namespace io::recording::inline lockstep_internal {

class Disk final : public io::Disk {
 public:
  Disk(Context& context, Loop& loop) : context_(context), loop_(loop) {}

  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view path) override;
  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, Open mode) override;
  base::Status create_directory(std::string_view path) override;
  base::Status rename(std::string_view from, std::string_view to) override;
  base::Status remove(std::string_view path) override;
  base::Result<bool> exists(std::string_view path) override;
  base::Result<std::vector<std::string>> list(std::string_view directory) override;
  base::Status sync_directory(std::string_view directory) override;
  base::Result<std::uint64_t> free_bytes() override;
  void rest(base::Duration time) override;

  // During replay, completes the oldest request of a WAL file. Returns false if there is none.
  bool complete(const Record& input);

 private:
  class LogFile;
  class PageFile;
  Context& context_;
  Loop& loop_;
  std::map<std::uint64_t, LogFile*> log_files_;
};

}  // namespace io::recording
