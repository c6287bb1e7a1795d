#include "apps/lib/hosting/directory/markers.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <system_error>

#include "apps/lib/hosting/settings/small_file.h"
#include "io/real/descriptor.h"
#include "io/real/errors.h"
#include "io/real/whole_file.h"

namespace hosting::inline lockstep_internal {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kMarkerText =
    "This is a data directory of lockstepd. This file keeps etcd from starting an empty cluster here.\n"
    "To move the data to etcd, run `lockstep snapshot export`, and restore its file into a new directory with etcdutl.\n";
constexpr std::uintmax_t kMarkerBytesMax = 1024;  // less than any database of etcd
constexpr std::string_view kServiceMarkerText =
    "This is a data directory of a Lockstep service. This file keeps etcd from starting an empty cluster here.\n";

bool is_service_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '.';
}

}  // namespace

std::string service_of(const fs::path& data_directory) {
  std::error_code error;
  const fs::path path = data_directory / kServiceFile;
  if (!fs::is_regular_file(path, error)) return {};
  std::string name = read_small_file(path).value_or("");
  if (!name.ends_with('\n')) return {};
  name.pop_back();
  return std::all_of(name.begin(), name.end(), is_service_name_character) ? name : std::string();
}

base::Status write_service_file(const io::real::DataDirectory& directory, const std::string& service) {
  const fs::path path = fs::path(directory.path()) / kServiceFile;
  const auto failed = [&](int error_number) { return base::fail(io::real::error_of(error_number, path.string() + " cannot be created")); };
  const std::string owner = service_of(directory.path());
  if (!owner.empty() && owner != service) return failed(EEXIST);
  if (owner.empty()) {
    // The rename leaves either no file or a complete one after a crash.
    const fs::path unfinished = fs::path(directory.path()) / ".service";
    const io::real::Descriptor file(::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, io::real::kFileMode));
    if (!file.is_open()) return failed(errno);
    const std::string text = service + "\n";
    const ssize_t written = ::write(file.get(), text.data(), text.size());
    if (written != static_cast<ssize_t>(text.size())) return failed(written < 0 ? errno : ENOSPC);
    if (::fsync(file.get()) != 0 || std::rename(unfinished.c_str(), path.c_str()) != 0) return failed(errno);
  }
  if (::fsync(directory.descriptor()) != 0 && errno != EINVAL) return failed(errno);
  return {};
}

bool is_marker(const fs::path& path) {
  std::error_code error;
  return (path.filename() == kEtcdDirectory || path.filename() == kSecondMarker) && fs::is_regular_file(fs::symlink_status(path, error)) &&
         fs::file_size(path, error) <= kMarkerBytesMax;
}

base::Status write_marker(const io::real::DataDirectory& directory) {
  std::error_code error;
  fs::path path = fs::path(directory.path()) / kEtcdDirectory;
  if (fs::exists(fs::symlink_status(path, error)) && !is_marker(path)) path.replace_filename(kSecondMarker);
  const auto failed = [&](int error_number) { return base::fail(io::real::error_of(error_number, path.string() + " cannot be created")); };
  const io::real::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, io::real::kFileMode));
  // A member must start on a full disk, since only a running one can free space. The next start tries again.
  if (!file.is_open() && (errno == ENOSPC || errno == EDQUOT)) return {};
  if (!file.is_open() && errno != EEXIST) return failed(errno);
  if (file.is_open()) {
    // The name alone stops etcd, so a full disk may leave the file empty.
    const std::string_view text = service_of(directory.path()).empty() ? kMarkerText : kServiceMarkerText;
    const bool has_text = ::write(file.get(), text.data(), text.size()) > 0;
    if (::fsync(file.get()) != 0 && has_text && errno != ENOSPC) return failed(errno);
  }
  // Also if the file was there: the process that created it may have ended before this point.
  if (::fsync(directory.descriptor()) != 0 && errno != EINVAL) return failed(errno);
  return {};
}

base::Status record_start(const io::real::DataDirectory& directory, bool is_forced) {
  const fs::path path = fs::path(directory.path()) / kForcedStartFile;
  std::error_code error;
  if (!is_forced) {
    fs::remove(path, error);
    return error ? base::fail(io::real::error_of(error.value(), path.string() + " cannot be removed")) : base::Status();
  }
  if (!fs::exists(path, error)) return io::real::replace_file(path, "");
  return base::fail(base::Code::invalid,
                    "the previous start already had --force-new-cluster, and another would drop the members that were added since. Remove "
                    "the flag. If the quorum is lost again, start the member once without the flag, and then with it");
}

}  // namespace hosting
