#include "apps/lib/flight/old_pages.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/codec.h"
#include "core/base/hash.h"
#include "io/real/data_directory.h"
#include "io/real/whole_file.h"

namespace flight::inline lockstep_internal {

namespace {
constexpr std::uint64_t kOldPageBytes = 8192;
constexpr std::uint64_t kOldPageBlockBytes = kBlockHeadBytes + 12 + kOldPageBytes;
constexpr std::uint64_t kKeptPagesMax = std::uint64_t{1} << 30U;
constexpr const char* kIndexSuffix = ".index";
}  // namespace

base::Result<std::unique_ptr<OldPages>> OldPages::open(const Recording& recording, const std::set<FileId>& member_files) {
  auto self = std::make_unique<OldPages>();
  self->path_ = recording.path + kOldPagesFile;
  std::vector<Linked> all;
  for (const KeptFile& file : recording.head.files) {
    const std::optional<FileStatus> status = status_of(recording.path + kFilesDirectory + file.path);
    const std::uint64_t pages = self->is_saved_.size() + file.size / kOldPageBytes + 1;
    if (!status || pages > kKeptPagesMax) return base::fail(base::Code::damaged, recording.path + " does not have " + file.path);
    all.push_back({static_cast<std::uint32_t>(all.size()), file.size, self->is_saved_.size()});
    self->is_saved_.resize(pages);
    if (member_files.contains(status->id)) self->linked_[status->id] = all.back();
    else self->initial_bytes_ += status->size;
  }
  base::Result<Descriptor> written = open_file(self->path_, O_WRONLY | O_CREAT);
  if (!written) return base::fail(written.error());
  base::Result<Descriptor> read = open_file(self->path_, O_RDONLY);
  if (!read) return base::fail(read.error());
  const std::uint64_t size = size_of(read->get());
  BlockReader blocks(std::move(*read), size, std::min(size, self->read_index()));
  for (std::string_view block = blocks.next(); !block.empty(); block = blocks.next()) {
    base::ByteReader in(block);
    const std::uint32_t number = in.u32();
    const std::uint64_t offset = in.u64();
    if (number < all.size() && offset < all[number].size) self->is_saved_[all[number].first_page + offset / kOldPageBytes] = 1;
  }
  // A crash may have left an incomplete block. The member had not yet overwritten its page.
  if (::ftruncate(written->get(), static_cast<off_t>(blocks.offset())) != 0) return system_failure("truncate " + self->path_);
  self->initial_bytes_ += blocks.offset() + self->is_saved_.size();
  self->pages_.emplace(std::move(*written), blocks.offset());
  return self;
}

// Returns how many bytes of old pages the index covers.
std::uint64_t OldPages::read_index() {
  const std::string bytes = io::real::read_file(path_ + kIndexSuffix).value_or("");
  base::ByteReader in(bytes);
  const std::uint64_t covered = in.u64();
  const std::uint64_t checksum = in.u64();
  const std::string_view is_saved = in.raw(is_saved_.size());
  if (!in.ok() || base::hash64(is_saved, covered) != checksum) return 0;
  is_saved_ = is_saved;
  return synced_ = covered;
}

void OldPages::write_index() {
  sync();
  const std::lock_guard lock(mutex_);
  if (!pages_) return;
  std::string head;
  base::ByteWriter out(head);
  out.u64(pages_->size());
  out.u64(base::hash64(is_saved_, pages_->size()));
  static_cast<void>(io::real::write_file(path_ + kIndexSuffix, head + is_saved_, io::real::kFileMode));  // it only saves time
}

std::vector<std::uint64_t> OldPages::unsaved_pages(const FileChange& change) const {
  std::vector<std::uint64_t> pages;
  if (!pages_ || !shares(change.file)) return pages;
  const Linked& linked = linked_.at(change.file);
  for (std::uint64_t page = change.begin / kOldPageBytes; page * kOldPageBytes < std::min(change.end, linked.size); ++page) {
    if (is_saved_[linked.first_page + page] == 0) pages.push_back(page);
  }
  return pages;
}

std::uint64_t OldPages::unsaved_bytes(const FileChange& change) {
  const std::lock_guard lock(mutex_);
  return unsaved_pages(change).size() * kOldPageBlockBytes;
}

base::Status OldPages::save(const FileChange& change, io::PageFile& file) {
  const std::lock_guard lock(mutex_);
  for (const std::uint64_t page : unsaved_pages(change)) {
    const Linked& linked = linked_.at(change.file);
    const std::uint64_t offset = page * kOldPageBytes;
    std::string block;
    base::ByteWriter out(block);
    out.u32(linked.number);
    out.u64(offset);
    const std::size_t size = std::min(kOldPageBytes, linked.size - offset);
    block.resize(block.size() + size);
    if (const auto read = file.read(offset, base::as_writable_bytes(block).last(size)); !read) return base::fail(read.error());
    if (!pages_->write(block)) return system_failure("write an old page");
    is_saved_[linked.first_page + page] = 1;
  }
  return {};
}

void OldPages::sync() {
  const std::lock_guard lock(mutex_);
  if (!pages_ || std::exchange(synced_, pages_->size()) == pages_->size()) return;
  static_cast<void>(::fdatasync(pages_->descriptor()));  // a replay detects a failure by the checksums
}

void OldPages::close() {
  const std::lock_guard lock(mutex_);
  pages_.reset();
}

base::Status put_back_old_pages(const std::string& path, const std::vector<Descriptor>& copies) {
  base::Result<Descriptor> file = open_file(path, O_RDONLY);
  if (!file) return file.error().code == base::Code::not_found ? base::Status() : base::fail(file.error());
  const std::uint64_t size = size_of(file->get());
  BlockReader blocks(std::move(*file), size);
  for (std::string_view block = blocks.next(); !block.empty(); block = blocks.next()) {
    base::ByteReader in(block);
    const std::uint32_t number = in.u32();
    const std::uint64_t offset = in.u64();
    if (!in.ok() || number >= copies.size()) return base::fail(base::Code::damaged, path + " belongs to another recording");
    if (!write_at(copies[number].get(), offset, in.raw(in.remaining()))) return system_failure("write a copy");
  }
  if (!blocks.damage().empty()) return base::fail(base::Code::damaged, path + " is damaged: " + blocks.damage());
  return {};
}

}  // namespace flight
