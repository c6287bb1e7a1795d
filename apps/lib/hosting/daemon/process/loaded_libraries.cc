#include "apps/lib/hosting/daemon/process/loaded_libraries.h"

#include <link.h>

#include <optional>
#include <system_error>

namespace hosting::inline lockstep_internal {

namespace {

std::filesystem::path directory_of_program() {
  std::error_code ignored;  // without /proc, exec() fails too
  return std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
}

}  // namespace

LoadedLibraries::LoadedLibraries() : program_directory_(directory_of_program()) {
  const auto add = [](dl_phdr_info* object, std::size_t /*size*/, void* files) {
    // The program itself and the vDSO have no path.
    if (const std::optional<flight::FileStatus> status = flight::status_of(object->dlpi_name))
      static_cast<decltype(files_)*>(files)->emplace(object->dlpi_name, status->id);
    return 0;
  };
  dl_iterate_phdr(add, &files_);
}

base::Status LoadedLibraries::check_unchanged() const {
  if (directory_of_program() != program_directory_) return base::fail(base::Code::invalid, "the program has been moved");
  for (const auto& [path, id] : files_) {
    const std::optional<flight::FileStatus> status = flight::status_of(path);
    if (!status || status->id != id) return base::fail(base::Code::invalid, "the library " + path + " has been replaced or removed");
  }
  return {};
}

}  // namespace hosting
