// io/real/log_file.h: a log file with optional rotation, which other programs may also rename or delete.
//
// Before writing a line, at most once per second, it checks that the path still names the open file. If that was renamed or deleted, it
// creates a new one. So logrotate does not have to signal the process.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/descriptor.h"
#include "io/real/log_backups.h"
#include "io/real/log_target.h"

namespace io::real::inline lockstep_internal {

// The error for a log file that cannot be opened, with etcd's text.
base::Error sink_error(const std::string& path, int error);

class LogTextFile final : public LogTarget {
 public:
  // Creates the file if it is missing. With `rotation` it also creates the directory.
  static base::Result<std::unique_ptr<LogTextFile>> open(std::string path, std::optional<LogRotation> rotation);

  bool write(Level level, std::string_view line) override;
  void reopen() override;

 private:
  LogTextFile(std::string path, std::optional<LogRotation> rotation) : path_(std::move(path)), rotation_(rotation) {}

  // On failure, returns false with errno set, and keeps the previous file open.
  bool open_anew();
  void reopen_if_moved();
  void rotate();
  void start_backup_cleanup();
  void report_write_error(int error);

  const std::string path_;
  const std::optional<LogRotation> rotation_;
  Descriptor file_;
  std::uint64_t size_ = 0;
  std::int64_t looked_at_ = 0;  // in seconds of the monotonic clock
  bool is_torn_ = false;        // the last line was only partly written
  bool is_failing_ = false;
  std::shared_ptr<std::atomic<bool>> is_tidying_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace io::real
