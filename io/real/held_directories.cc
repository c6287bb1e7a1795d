#include "io/real/held_directories.h"

#include <fcntl.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

base::Result<std::shared_ptr<const Descriptor>> HeldDirectories::get(std::string_view path, std::string_view operation) {
  const std::lock_guard lock(mutex_);
  const auto found = held_.find(path);
  if (found != held_.end()) return found->second;
  const std::string name = path.empty() ? "." : std::string(path);
  Descriptor descriptor(::openat(root_, name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!descriptor.is_open()) return base::fail(error_of(errno, std::string(operation) + " " + name));
  return held_.emplace(std::string(path), std::make_shared<const Descriptor>(std::move(descriptor))).first->second;
}

void HeldDirectories::forget(std::string_view path) {
  const std::string below = std::string(path) + "/";
  const std::lock_guard lock(mutex_);
  std::erase_if(held_, [&](const auto& one) { return one.first == path || one.first.starts_with(below); });
}

base::Result<std::uint64_t> HeldDirectories::free_bytes(const SpaceReclaimer& reclaimer) {
  std::vector<std::shared_ptr<const Descriptor>> held;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& one : held_) held.push_back(one.second);
  }
  struct statvfs status{};
  if (::fstatvfs(root_, &status) != 0) return base::fail(error_of(errno, "free space"));
  std::uint64_t least = std::uint64_t{status.f_bavail} * status.f_frsize + reclaimer.pending_bytes(root_);
  for (const auto& one : held) {
    if (::fstatvfs(one->get(), &status) != 0) continue;
    least = std::min(least, std::uint64_t{status.f_bavail} * status.f_frsize + reclaimer.pending_bytes(one->get()));
  }
  return least;
}

}  // namespace io::real
