#include "apps/lockstep/snapshot/member_copy.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <span>
#include <utility>

#include "apps/lib/hosting/directory/paths.h"
#include "apps/lib/hosting/directory/volume_names.h"
#include "core/node/repair/files.h"
#include "io/confirmed_read.h"
#include "io/real/data_directory.h"
#include "io/real/errors.h"
#include "io/real/file.h"

namespace lockstep {

namespace {

base::Result<std::unique_ptr<io::PageFile>> open_for_copy(const std::filesystem::path& path, int flags) {
  io::real::Descriptor descriptor(::open(path.c_str(), flags | O_CLOEXEC, io::real::kFileMode));
  if (!descriptor.is_open()) return base::fail(io::real::error_of(errno, "open " + path.string()));
  const auto syncs = std::make_shared<io::real::SyncFate>();
  syncs->skip();  // the copy is temporary
  return std::make_unique<io::real::RealPageFile>(io::real::File(std::move(descriptor), path.string(), syncs));
}

// Returns whether the copy has zeros in the place of unreadable blocks.
base::Result<bool> copy_one_file(const std::filesystem::path& from, const std::filesystem::path& to, Unreadable unreadable) {
  constexpr std::size_t kPieceBytes = 1U << 20U;
  constexpr std::size_t kBlockBytes = 4096;  // the kernel reads no less
  const auto source = open_for_copy(from, O_RDONLY);
  if (!source) return base::fail(source.error());
  const auto target = open_for_copy(to, O_WRONLY | O_CREAT | O_EXCL);
  if (!target) return base::fail(target.error());
  const base::Result<std::uint64_t> size = (*source)->size();
  if (!size) return base::fail(size.error());

  std::string buffer(kPieceBytes, '\0');
  std::uint64_t blocks_until = 0;  // a piece that failed is read again block by block
  bool has_zeros = false;
  for (std::uint64_t offset = 0; offset < *size;) {
    const bool is_block = offset < blocks_until;
    const std::size_t wanted = std::min<std::uint64_t>(is_block ? kBlockBytes : kPieceBytes, *size - offset);
    const std::span<std::byte> bytes = base::as_writable_bytes(buffer).first(wanted);
    const base::Result<std::size_t> count = io::read_confirmed(**source, offset, bytes);
    if (count && *count < wanted) return base::fail(base::Code::io, from.string() + " became shorter while it was copied");
    if (!count && (count.error().code != base::Code::damaged || unreadable == Unreadable::fails)) return base::fail(count.error());
    if (!count && !is_block) {
      blocks_until = offset + wanted;
      continue;
    }
    if (!count) {
      std::ranges::fill(bytes, std::byte{0});
      has_zeros = true;
    }
    if (base::Status written = (*target)->write(offset, bytes); !written) return base::fail(written.error());
    offset += wanted;
  }
  return has_zeros;
}

}  // namespace

base::Result<std::vector<std::string>> copy_member_files(const std::filesystem::path& from, const std::filesystem::path& to,
                                                         Unreadable unreadable) {
  const base::Result<std::vector<std::string>> directories = hosting::list_directory(from);
  if (!directories) return base::fail(directories.error());
  std::vector<std::string> with_zeros;
  for (const std::string& directory : *directories) {
    if (directory != "wal" && directory != node::kRepairsDirectory && !directory.starts_with("store-")) continue;
    const base::Result<std::vector<std::string>> names = hosting::list_directory(from / directory);
    if (!names) return base::fail(names.error());
    if (::mkdir((to / directory).c_str(), io::real::kDirectoryMode) != 0)
      return base::fail(io::real::error_of(errno, "create directory " + (to / directory).string()));
    for (const std::string& name : *names) {
      if (hosting::is_of_volume(name)) continue;
      const std::filesystem::path path = std::filesystem::path(directory) / name;
      const base::Result<bool> has_zeros = copy_one_file(from / path, to / path, unreadable);
      if (!has_zeros) return base::fail(has_zeros.error().code, "cannot make a temporary copy: " + has_zeros.error().detail);
      if (*has_zeros) with_zeros.push_back(path.string());
    }
  }
  return with_zeros;
}

}  // namespace lockstep
