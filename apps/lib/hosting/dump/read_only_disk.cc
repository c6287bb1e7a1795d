#include "apps/lib/hosting/dump/read_only_disk.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <thread>
#include <utility>

#include "apps/lib/hosting/directory/paths.h"
#include "io/real/errors.h"
#include "io/real/file.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

class AbsentFile final : public io::PageFile {
 public:
  base::Result<std::size_t> read(std::uint64_t /*offset*/, std::span<std::byte> /*into*/) override { return std::size_t{0}; }
  base::Status write(std::uint64_t /*offset*/, std::span<const std::byte> /*data*/) override { return truncate(0); }
  base::Status truncate(std::uint64_t /*size*/) override { return base::fail(base::Code::io, "the directory is open only for reading"); }
  base::Status sync() override { return {}; }
  base::Result<std::uint64_t> size() override { return std::uint64_t{0}; }
};

}  // namespace

std::unexpected<base::Error> ReadOnlyDisk::refuse(std::string_view path) {
  return base::fail(base::Code::io, std::string(path) + " is open only for reading");
}

base::Result<std::unique_ptr<io::PageFile>> ReadOnlyDisk::open_page_file(std::string_view path, io::Open mode) {
  io::real::Descriptor file(::open(whole_path(path).c_str(), O_RDONLY | O_CLOEXEC));
  const int error_number = file.is_open() ? 0 : errno;
  if (error_number == ENOENT && mode == io::Open::create) return std::unique_ptr<io::PageFile>(std::make_unique<AbsentFile>());
  if (error_number != 0) return base::fail(io::real::error_of(error_number, "open " + std::string(path)));
  io::real::File opened(std::move(file), std::string(path), std::make_shared<io::real::SyncFate>());
  return std::unique_ptr<io::PageFile>(std::make_unique<io::real::RealPageFile>(std::move(opened)));
}

base::Result<bool> ReadOnlyDisk::exists(std::string_view path) {
  const int error_number = ::access(whole_path(path).c_str(), F_OK) == 0 ? 0 : errno;
  if (error_number == 0 || error_number == ENOENT) return error_number == 0;
  return base::fail(io::real::error_of(error_number, "look for " + std::string(path)));
}

base::Result<std::vector<std::string>> ReadOnlyDisk::list(std::string_view directory) { return list_directory(whole_path(directory)); }

void ReadOnlyDisk::rest(base::Duration time) { std::this_thread::sleep_for(time); }

}  // namespace hosting::dump
