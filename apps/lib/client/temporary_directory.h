// apps/lib/client/temporary_directory.h: where commands keep large temporary files.
#pragma once

#include <unistd.h>

#include <cstdlib>
#include <string>

namespace lockstep {

// TMPDIR, or else /var/tmp, because /tmp is often in memory. SQLite chooses in the same way.
inline std::string temporary_directory() {
  const char* const named = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
  for (const char* const directory : {named, "/var/tmp"}) {
    if (directory != nullptr && ::access(directory, W_OK | X_OK) == 0) return directory;
  }
  return "/tmp";
}

}  // namespace lockstep
