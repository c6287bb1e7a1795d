// apps/lib/hosting/daemon/process/loaded_libraries.h: tells whether executing the running program again would load the same shared libraries.
//
// If the dynamic loader cannot use a library, it ends the process after exec() has succeeded, when there is no way back.
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "apps/lib/flight/file_calls.h"
#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

class LoadedLibraries {
 public:
  // Construct it when the process starts.
  LoadedLibraries();

  base::Status check_unchanged() const;

 private:
  std::filesystem::path program_directory_;  // the loader may search relative to it ($ORIGIN)
  std::map<std::string, flight::FileId> files_;
};

}  // namespace hosting
