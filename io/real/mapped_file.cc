#include "io/real/mapped_file.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "io/real/data_directory.h"
#include "io/real/descriptor.h"
#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

base::Result<std::unique_ptr<MappedFile>> MappedFile::open(int directory, const char* path, std::size_t size) {
  const auto failed = [path](int number) {
    return base::fail(base::Code::io, "cannot map " + std::string(path) + ": " + reason_text(number));
  };
  const Descriptor file(::openat(directory, path, O_RDWR | O_CREAT | O_CLOEXEC, kFileMode));
  if (!file.is_open()) return failed(errno);

  // Btrfs would need a new block for each writeback, and send SIGBUS if it has none. Other file systems refuse the flag.
  if (int flags = 0; ::ioctl(file.get(), FS_IOC_GETFLAGS, &flags) == 0) {
    flags |= FS_NOCOW_FL;
    ::ioctl(file.get(), FS_IOC_SETFLAGS, &flags);
  }

  // Unlike fallocate(), a write also gives a copy of the file blocks of its own, and replaces a block that cannot be read.
  std::string content(size, '\0');
  if (::pread(file.get(), content.data(), size, 0) < 0) content.assign(size, '\0');
  const ssize_t written = ::pwrite(file.get(), content.data(), size, 0);
  if (written != static_cast<ssize_t>(size)) return failed(written < 0 ? errno : ENOSPC);

  void* const address = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (address == MAP_FAILED) return failed(errno);  // NOLINT(performance-no-int-to-ptr)
  return std::unique_ptr<MappedFile>(new MappedFile({static_cast<std::byte*>(address), size}));
}

MappedFile::~MappedFile() { ::munmap(bytes_.data(), bytes_.size()); }

}  // namespace io::real
