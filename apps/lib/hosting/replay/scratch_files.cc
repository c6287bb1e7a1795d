#include "apps/lib/hosting/replay/scratch_files.h"

#include <unistd.h>

#include <cstdlib>
#include <utility>

#include "io/real/file.h"

namespace hosting::inline lockstep_internal {

namespace {

base::Result<flight::Descriptor> nameless_file() {
  const char* const named = std::getenv("TMPDIR");
  const std::string directory = named != nullptr && *named != '\0' ? named : "/tmp";
  std::string path = directory + "/lockstep-replay-" + std::string(6, 'X');
  flight::Descriptor file(::mkstemp(path.data()));
  if (!file.is_open()) return flight::system_failure("cannot copy the member's files to TMPDIR, which is " + directory);
  ::unlink(path.c_str());
  return file;
}

std::unexpected<base::Error> no_such_copy(std::string_view path) {
  return base::fail(base::Code::not_found, "no such file: " + std::string(path));
}

}  // namespace

base::Status ScratchFiles::restore(const flight::Recording& recording) {
  base::Result<std::vector<flight::Descriptor>> copies =
      restore_files(recording, [](const flight::KeptFile& /*file*/) { return nameless_file(); });
  if (!copies) return base::fail(copies.error());
  for (std::size_t i = 0; i < copies->size(); ++i) files_[recording.head.files[i].path] = std::move((*copies)[i]);
  return {};
}

base::Result<std::unique_ptr<io::PageFile>> ScratchFiles::open_page_file(std::string_view path, io::Open mode) {
  auto found = files_.find(path);
  if (found == files_.end()) {
    if (mode == io::Open::existing) return no_such_copy(path);
    base::Result<flight::Descriptor> made = nameless_file();
    if (!made) return base::fail(made.error());
    found = files_.emplace(path, std::move(*made)).first;
  }
  flight::Descriptor handle(::dup(found->second.get()));
  if (!handle.is_open()) return flight::system_failure("open " + found->first);
  return std::make_unique<io::real::RealPageFile>(io::real::File(std::move(handle), found->first, std::make_shared<io::real::SyncFate>()));
}

base::Status ScratchFiles::rename(std::string_view from, std::string_view to) {
  const auto moved = files_.extract(std::string(from));
  if (!moved) return no_such_copy(from);
  files_[std::string(to)] = std::move(moved.mapped());
  return {};
}

base::Status ScratchFiles::remove(std::string_view path) {
  files_.erase(std::string(path));
  return {};
}

}  // namespace hosting
