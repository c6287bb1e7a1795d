#include "io/real/log_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>

#include "io/real/errors.h"
#include "io/real/thread.h"

namespace io::real::inline lockstep_internal {

namespace {

std::int64_t monotonic_seconds() {
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
  return time.tv_sec;
}

base::WallTime wall_now() {
  return {std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::system_clock::now().time_since_epoch()).count()};
}

}  // namespace

base::Error sink_error(const std::string& path, int error) {
  return {base::Code::io, "open sink \"" + path + "\": open " + path + ": " + reason_text(error)};
}

base::Result<std::unique_ptr<LogTextFile>> LogTextFile::open(std::string path, std::optional<LogRotation> rotation) {
  std::unique_ptr<LogTextFile> file(new LogTextFile(std::move(path), rotation));
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::path(file->path_).parent_path();
  if (rotation && !folder.empty()) std::filesystem::create_directories(folder, error);
  if (!file->open_anew()) {
    return base::fail(sink_error(file->path_, errno));
  }
  if (rotation) file->start_backup_cleanup();
  return file;
}

bool LogTextFile::open_anew() {
  const mode_t mode = rotation_ ? 0600 : 0666;
  Descriptor file(::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, mode));
  struct stat about{};
  if (!file.is_open() || ::fstat(file.get(), &about) != 0) return false;
  file_ = std::move(file);
  size_ = static_cast<std::uint64_t>(about.st_size);
  is_torn_ = false;
  return true;
}

void LogTextFile::reopen() {
  if (!open_anew()) report_write_error(errno);
}

void LogTextFile::reopen_if_moved() {
  const std::int64_t now = monotonic_seconds();
  if (now == looked_at_) return;
  looked_at_ = now;
  struct stat open{};
  struct stat named{};
  if (::fstat(file_.get(), &open) != 0) return;
  const bool is_named = ::stat(path_.c_str(), &named) == 0 && named.st_ino == open.st_ino && named.st_dev == open.st_dev;
  if (!is_named) reopen();
}

bool LogTextFile::write(Level /*level*/, std::string_view line) {
  reopen_if_moved();
  if (rotation_ && size_ + line.size() > rotation_->bytes_max) rotate();
  if (is_torn_ && !write_whole(file_.get(), "\n")) return false;
  is_torn_ = false;
  if (write_whole(file_.get(), line)) {
    size_ += line.size();
    is_failing_ = false;
    return true;
  }
  const int error = errno;
  struct stat about{};
  if (::fstat(file_.get(), &about) == 0) {
    is_torn_ = static_cast<std::uint64_t>(about.st_size) > size_;
    size_ = static_cast<std::uint64_t>(about.st_size);
  }
  report_write_error(error);
  return false;
}

// Reports to stderr, which the operator may still read although the log goes to a file.
void LogTextFile::report_write_error(int error) {
  if (std::exchange(is_failing_, true)) return;
  const std::string text = "log file " + path_ + ": " + reason_text(error) + "; log lines are dropped until the file is writable again\n";
  write_to_stderr(text);
}

void LogTextFile::rotate() {
  const std::string aside = backup_name(path_, wall_now(), rotation_->uses_local_time);
  if (::rename(path_.c_str(), aside.c_str()) != 0 || !open_anew()) return report_write_error(errno);
  start_backup_cleanup();
}

// Compression takes seconds, so it must not delay log lines.
void LogTextFile::start_backup_cleanup() {
  if (is_tidying_->exchange(true)) return;
  std::optional<Thread> thread = try_start_thread("log-backups", [path = path_, rotation = *rotation_, is_tidying = is_tidying_] {
    tidy_backups(path, rotation, wall_now());
    *is_tidying = false;
  });
  thread ? thread->detach() : static_cast<void>(*is_tidying_ = false);
}

}  // namespace io::real
