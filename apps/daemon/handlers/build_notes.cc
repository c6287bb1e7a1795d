#include "apps/daemon/handlers/build_notes.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <string_view>
#include <utility>

#include "io/real/data_directory.h"
#include "io/real/errors.h"
#include "io/real/log_fatal.h"

namespace shell::inline lockstep_internal {

BuildNotes::BuildNotes(const std::string& data_directory) : directory_(::open(data_directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) {
  auto file = io::real::MappedFile::open(directory_.get(), service::kAppliedNotePath, sizeof(service::AppliedNote));
  if (file) {
    note_ = std::move(*file);
    return;
  }
  const io::LogField error{"error", std::string_view(file.error().detail)};
  io::real::log_from_any_thread(io::Level::warn, "neither this build nor the next can check its replay of the WAL", {&error, 1});
}

service::AppliedNote* BuildNotes::applied_note() const {
  return note_ != nullptr ? reinterpret_cast<service::AppliedNote*>(note_->bytes().data()) : nullptr;
}

// A copy that is cut short lacks its last line, and so counts as missing.
void BuildNotes::copy_schema(const std::string& text) {
  writer_ = std::jthread([directory = directory_.get(), text, previous = std::move(writer_)]() mutable {
    if (previous.joinable()) previous.join();
    const std::string part = std::string(kSchemaCopyPath) + ".part";
    const io::real::Descriptor file(::openat(directory, part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, io::real::kFileMode));
    const bool is_written = ::write(file.get(), text.data(), text.size()) > 0;
    if (::renameat(directory, part.c_str(), directory, kSchemaCopyPath) != 0 || !is_written) ::unlinkat(directory, kSchemaCopyPath, 0);
  });
}

}  // namespace shell
