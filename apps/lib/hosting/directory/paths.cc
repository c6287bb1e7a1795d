#include "apps/lib/hosting/directory/paths.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "io/real/errors.h"

namespace hosting::inline lockstep_internal {
namespace {

namespace fs = std::filesystem;

fs::path follow_links(fs::path reached, const fs::path& rest, const fs::path& kept, int& links_left) {
  std::error_code error;
  for (const fs::path& name : rest) {
    reached = normal_path(reached / name);
    if (reached == kept || links_left == 0 || !fs::is_symlink(reached, error)) continue;
    --links_left;
    reached = follow_links(reached.parent_path(), fs::read_symlink(reached, error), kept, links_left);
  }
  return reached;
}

}  // namespace

fs::path normal_path(const fs::path& path) {
  std::error_code error;
  return (fs::absolute(path, error) / "").lexically_normal().parent_path();
}

fs::path resolved_path(const fs::path& path, const fs::path& kept) {
  int links_left = 40;  // the kernel's limit; it ends a loop
  std::error_code error;
  return follow_links("/", fs::absolute(path, error), kept, links_left);
}

bool is_within(const fs::path& path, const fs::path& directory) {
  return std::mismatch(directory.begin(), directory.end(), path.begin(), path.end()).first == directory.end();
}

base::Result<std::vector<std::string>> list_directory(const fs::path& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) names.push_back(at->path().filename());
  if (error) return base::fail(base::Code::io, directory.string() + " cannot be read: " + error.message());
  std::sort(names.begin(), names.end());
  return names;
}

base::Status check_writable(const fs::path& directory) {
  std::error_code error;
  fs::path existing = normal_path(directory);
  while (existing.has_relative_path() && !fs::exists(fs::symlink_status(existing, error))) existing = existing.parent_path();
  // The `.` makes the call fail for a file, too.
  if (::faccessat(AT_FDCWD, (existing / ".").c_str(), W_OK, AT_EACCESS) == 0) return {};
  const int error_number = errno;
  return base::fail(error_number == EACCES || error_number == EPERM ? base::Code::unavailable : base::Code::io,
                    directory.string() + " is not writable: " + existing.string() + ": " + io::real::reason_text(error_number));
}

}  // namespace hosting
