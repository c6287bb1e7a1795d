#include "apps/lib/flight/file_calls.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "io/real/data_directory.h"
#include "io/real/errors.h"

namespace flight::inline lockstep_internal {

std::unexpected<base::Error> system_failure(const std::string& what) { return base::fail(io::real::error_of(errno, what)); }

base::Result<Descriptor> open_file(const std::string& path, int flags) {
  Descriptor file(::open(path.c_str(), flags | O_CLOEXEC, io::real::kFileMode));
  if (!file.is_open()) return system_failure("open " + path);
  return file;
}

base::Status make_directory(const std::string& path) {
  if (::mkdir(path.c_str(), io::real::kDirectoryMode) != 0) return system_failure("create " + path);
  return {};
}

bool write_at(int file, std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(count));
    offset += static_cast<std::uint64_t>(count);
  }
  return true;
}

base::Status read_at(int file, std::uint64_t offset, std::size_t size, std::string& into) {
  into.resize(size);
  std::size_t done = 0;
  while (done < size) {
    const ssize_t count = ::pread(file, into.data() + done, size - done, static_cast<off_t>(offset + done));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure("read");
    if (count == 0) break;
    done += static_cast<std::size_t>(count);
  }
  into.resize(done);
  return {};
}

base::Status copy_bytes(int from, int to, std::uint64_t size) {
  constexpr std::uint64_t kPieceBytes = 256U << 10U;
  std::string piece;
  for (std::uint64_t offset = 0; offset < size; offset += kPieceBytes) {
    if (base::Status read = read_at(from, offset, std::min(kPieceBytes, size - offset), piece); !read) return read;
    if (piece.empty()) break;
    const bool is_zeros = piece[0] == 0 && std::memcmp(piece.data(), piece.data() + 1, piece.size() - 1) == 0;
    if (!is_zeros && !write_at(to, offset, piece)) return system_failure("write a copy");
  }
  if (::ftruncate(to, static_cast<off_t>(size)) != 0) return system_failure("write a copy");
  return {};
}

std::uint64_t size_of(int file) {
  struct stat status{};
  return ::fstat(file, &status) == 0 ? static_cast<std::uint64_t>(status.st_size) : 0;
}

std::optional<FileStatus> status_of(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return FileStatus{{status.st_dev, status.st_ino}, static_cast<std::uint64_t>(status.st_size)};
}

std::uint64_t free_bytes_at(const std::string& path) {
  struct statvfs system{};
  return ::statvfs(path.c_str(), &system) == 0 ? std::uint64_t{system.f_bavail} * system.f_frsize : UINT64_MAX;
}

void remove_tree(const std::string& path) {
  std::error_code ignored;  // the next start removes any remains
  std::filesystem::remove_all(path, ignored);
}

}  // namespace flight
