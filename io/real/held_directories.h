// io/real/held_directories.h: keeps directories open, so that syncing one never needs a new file descriptor.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/descriptor.h"
#include "io/real/space_reclaimer.h"

namespace io::real::inline lockstep_internal {

// Both the event loop and workers' jobs may use this class. Paths have the form that io/disk.h describes.
class HeldDirectories {
 public:
  // `root` is the data directory and outlives this.
  explicit HeldDirectories(int root) : root_(root) {}

  // Opens the directory on first use. An error message begins with `operation` and includes the errno text.
  base::Result<std::shared_ptr<const Descriptor>> get(std::string_view path, std::string_view operation);
  // Closes `path` and the directories below it. Call it when the name is removed or replaced.
  void forget(std::string_view path);
  // The lowest free space among the directories' file systems.
  base::Result<std::uint64_t> free_bytes(const SpaceReclaimer& reclaimer);

 private:
  const int root_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<const Descriptor>, std::less<>> held_;
};

}  // namespace io::real
