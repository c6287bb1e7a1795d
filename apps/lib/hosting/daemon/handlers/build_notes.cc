#include "apps/lib/hosting/daemon/handlers/build_notes.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <string_view>
#include <utility>

#include "io/real/data_directory.h"
#include "io/real/errors.h"
#include "io/real/log_fatal.h"

namespace hosting::inline lockstep_internal {

BuildNotes::BuildNotes(const std::string& data_directory, io::real::FileMirror& mirror)
    : directory_(::open(data_directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) {
  const auto file = mirror.add(directory_.get(), service::kAppliedNotePath, sizeof(service::AppliedNote));
  if (file) {
    note_ = reinterpret_cast<service::AppliedNote*>(file->data());
    return;
  }
  const io::LogField error{"error", std::string_view(file.error().detail)};
  io::real::log_from_any_thread(io::Level::warn, "neither this build nor the next can check its replay of the WAL", {&error, 1});
}

BuildNotes::~BuildNotes() {
  if (writer_.joinable()) writer_.join();
}

// A copy that is cut short lacks its last line, and so counts as missing.
void BuildNotes::copy_schema(const std::string& text) {
  const auto previous = std::make_shared<io::real::Thread>(std::move(writer_));
  writer_ = io::real::start_thread("schema copy", [directory = directory_.get(), text, previous] {
    if (previous->joinable()) previous->join();
    const std::string part = std::string(kSchemaCopyPath) + ".part";
    const io::real::Descriptor file(::openat(directory, part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, io::real::kFileMode));
    const bool is_written = ::write(file.get(), text.data(), text.size()) > 0;
    if (::renameat(directory, part.c_str(), directory, kSchemaCopyPath) != 0 || !is_written) ::unlinkat(directory, kSchemaCopyPath, 0);
  });
}

}  // namespace hosting
