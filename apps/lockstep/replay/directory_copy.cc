#include "apps/lockstep/replay/directory_copy.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <compare>
#include <filesystem>
#include <span>
#include <system_error>
#include <thread>
#include <utility>

#include "apps/lib/hosting/directory/volume_names.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/replay/directory_kind.h"
#include "io/real/descriptor.h"
#include "io/real/errors.h"

namespace lockstep {
namespace {

namespace fs = std::filesystem;

// An idle member writes a few times a minute. A busy one never stops.
constexpr int kAttemptsMax = 5;
constexpr std::chrono::milliseconds kCopyPause(200);
// File timestamps advance in coarse steps, so a second change to a file that just changed could go unnoticed.
constexpr std::int64_t kStepNanoseconds = 20'000'000;

std::int64_t nanoseconds(const timespec& time) { return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec; }

// The metadata of a file. Any write changes it.
struct Seen {
  std::string path;  // below the data directory
  bool is_directory = false;
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
  std::uint64_t disk_bytes = 0;
  std::int64_t changed = 0;  // nanoseconds since 1970
  friend bool operator==(const Seen&, const Seen&) = default;
};
using Scan = std::vector<Seen>;  // each directory precedes its entries

std::unexpected<base::Error> not_read(const std::string& path, int error_number) {
  const std::string advice = error_number == EACCES ? "; run this command as the member's user or as root" : "";
  return base::fail(base::Code::io, path + " cannot be read: " + std::error_code(error_number, std::generic_category()).message() + advice);
}

base::Status scan(const std::string& root, const std::string& path, Scan& out) {
  const std::string whole = root + "/" + path;
  struct stat status{};
  if (::stat(whole.c_str(), &status) != 0) {
    if (errno == ENOENT) return {};  // just deleted; the next scan detects the change
    return not_read(whole, errno);
  }
  const bool is_directory = S_ISDIR(status.st_mode);
  if (!is_directory && !S_ISREG(status.st_mode)) return base::fail(base::Code::invalid, whole + " is neither a file nor a directory");
  out.push_back({path, is_directory, status.st_ino, is_directory ? 0 : static_cast<std::uint64_t>(status.st_size),
                 is_directory ? 0 : std::uint64_t{512} * static_cast<std::uint64_t>(status.st_blocks), nanoseconds(status.st_ctim)});
  if (!is_directory) return {};
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(whole, error), end; !error && at != end; at.increment(error)) names.push_back(at->path().filename());
  if (error) return not_read(whole, error.value());
  std::sort(names.begin(), names.end());
  for (const std::string& name : names) {
    if (hosting::is_of_volume(name)) continue;
    if (base::Status scanned = scan(root, std::string(path).append("/").append(name), out); !scanned) return scanned;
  }
  return {};
}

// Scans only what a member opens. The directory may also contain certificates and logs.
base::Result<Scan> scan(const std::string& root) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(root, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name == "wal" || name.starts_with("store-")) names.push_back(name);
  }
  if (error) return not_read(root, error.value());
  std::sort(names.begin(), names.end());
  Scan out;
  for (const std::string& name : names) {
    if (base::Status scanned = scan(root, name, out); !scanned) return base::fail(scanned.error());
  }
  return out;
}

bool has_changed_just_now(const Scan& files) {
  timespec time{};
  ::clock_gettime(CLOCK_REALTIME, &time);
  const std::int64_t now = nanoseconds(time);
  return std::any_of(files.begin(), files.end(),
                     [now](const Seen& file) { return file.changed <= now && now - file.changed < kStepNanoseconds; });
}

base::Result<io::sim::FileImage> read(const std::string& path) {
  constexpr std::size_t kPieceBytes = 1U << 20U;
  const io::real::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return not_read(path, errno);
  io::sim::FileImage image;
  std::vector<std::byte> piece(kPieceBytes);
  for (;;) {
    const ssize_t count = ::read(file.get(), piece.data(), piece.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return not_read(path, errno);
    if (count == 0) return image;
    image.write(image.size(), std::span(piece).first(static_cast<std::size_t>(count)));
  }
}

// Returns the size of the files without their holes.
std::uint64_t bytes_of(const Scan& files) {
  std::uint64_t bytes = 0;
  for (const Seen& file : files) bytes += std::min(file.size, file.disk_bytes);
  return bytes;
}

base::Result<DirectoryCopy> copy(const std::string& root, const Scan& files) {
  DirectoryCopy out;
  out.bytes = bytes_of(files);
  for (const Seen& file : files) {
    if (file.is_directory) {
      out.files.push_back({file.path, std::nullopt});
      continue;
    }
    base::Result<io::sim::FileImage> bytes = read(root + "/" + file.path);
    if (!bytes) return base::fail(bytes.error());
    out.files.push_back({file.path, std::move(*bytes)});
    ++out.file_count;
  }
  return out;
}

}  // namespace

base::Result<DirectoryCopy> copy_directory(const std::string& path, std::uint64_t bytes_max) {
  if (base::Status checked = check_data_directory(path); !checked) return base::fail(checked.error());
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    if (attempt > 0) std::this_thread::sleep_for(kCopyPause);
    const base::Result<Scan> before = scan(path);
    if (!before) return base::fail(before.error());
    if (const std::uint64_t bytes = bytes_of(*before); bytes > bytes_max) {
      return base::fail(base::Code::no_space, path + " contains " + as_size(bytes) + ", but a replay keeps all of it in memory and only " +
                                                  as_size(bytes_max) + " is available. Copy the directory to a machine with more memory");
    }
    if (has_changed_just_now(*before)) continue;
    base::Result<DirectoryCopy> copied = copy(path, *before);
    const base::Result<Scan> after = scan(path);
    if (!after) return base::fail(after.error());
    if (*after != *before) continue;  // the change may also explain an error
    return copied;
  }
  return base::fail(base::Code::unavailable,
                    path +
                        " keeps changing because a busy member is running there. Stop the member, or use a snapshot of its file system. "
                        "To back up a running member, use `lockstep snapshot save`");
}

}  // namespace lockstep
