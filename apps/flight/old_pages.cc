#include "apps/flight/old_pages.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/codec.h"

namespace flight {

namespace {
constexpr std::uint64_t kOldPageBytes = 8192;
}  // namespace

class CopyOnWriteDisk::File final : public io::PageFile {
 public:
  File(CopyOnWriteDisk& disk, std::shared_ptr<Linked> linked, std::unique_ptr<io::PageFile> file)
      : disk_(disk), linked_(std::move(linked)), file_(std::move(file)) {}

  base::Status write(std::uint64_t offset, std::span<const std::byte> data) override {
    disk_.save(*linked_, *file_, offset, offset + data.size());
    return file_->write(offset, data);
  }
  base::Status truncate(std::uint64_t size) override {
    disk_.save(*linked_, *file_, size, UINT64_MAX);
    return file_->truncate(size);
  }
  // Syncing the old pages first lets the recording survive a power loss, except during a checkpoint.
  base::Status sync() override {
    disk_.sync();
    return file_->sync();
  }

  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override { return file_->read(offset, into); }
  base::Result<std::size_t> read_at_once(std::uint64_t offset, std::span<std::byte> into) override {
    return file_->read_at_once(offset, into);
  }
  bool has_waited() const override { return file_->has_waited(); }
  base::Result<std::uint64_t> size() override { return file_->size(); }

 private:
  CopyOnWriteDisk& disk_;
  const std::shared_ptr<Linked> linked_;
  const std::unique_ptr<io::PageFile> file_;
};

base::Result<std::vector<KeptFile>> CopyOnWriteDisk::keep(const std::string& data_directory, const std::string& recording) {
  base::Result<Descriptor> pages = open_file(recording + kOldPagesFile, O_WRONLY | O_CREAT | O_EXCL);
  if (!pages) return base::fail(pages.error());
  pages_.emplace(std::move(*pages));
  const std::string files = recording + kFilesDirectory;
  if (const base::Status made = make_directory(files); !made) return base::fail(made.error());
  const base::Result<std::vector<std::string>> folders = list("");
  if (!folders) return base::fail(folders.error());
  std::vector<KeptFile> kept;
  for (const std::string& folder : *folders) {
    if (folder != "wal" && !folder.starts_with("store-")) continue;
    if (const base::Status made = make_directory(files + folder); !made) return base::fail(made.error());
    const base::Result<std::vector<std::string>> names = list(folder);
    if (!names) return base::fail(names.error());
    for (const std::string& name : *names) {
      KeptFile file{std::string(folder).append("/").append(name)};
      const base::Status done =
          keep_file(data_directory + "/" + file.path, files + file.path, file, static_cast<std::uint32_t>(kept.size()));
      if (!done) return base::fail(done.error());
      kept.push_back(std::move(file));
    }
  }
  return kept;
}

base::Status CopyOnWriteDisk::keep_file(const std::string& from, const std::string& to, KeptFile& file, std::uint32_t number) {
  const base::Result<Descriptor> original = open_file(from, O_RDONLY);
  if (!original) return base::fail(original.error());
  file.size = size_of(original->get());
  if (::linkat(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), AT_SYMLINK_FOLLOW) == 0) {
    linked_[file.path] = std::make_shared<Linked>(Linked{number, file.size, std::vector<bool>(file.size / kOldPageBytes + 1)});
    return {};
  }
  const base::Result<Descriptor> copy = open_file(to, O_WRONLY | O_CREAT | O_EXCL);
  return copy ? copy_bytes(original->get(), copy->get(), file.size) : base::fail(copy.error());
}

void CopyOnWriteDisk::discard() {
  const std::lock_guard lock(pages_mutex_);
  pages_.reset();
}

void CopyOnWriteDisk::save(Linked& linked, io::PageFile& file, std::uint64_t begin, std::uint64_t end) {
  const std::lock_guard lock(pages_mutex_);
  for (std::uint64_t page = begin / kOldPageBytes; pages_ && page * kOldPageBytes < std::min(end, linked.size); ++page) {
    if (linked.is_saved[page]) continue;
    linked.is_saved[page] = true;
    const std::uint64_t offset = page * kOldPageBytes;
    std::string block;
    base::ByteWriter out(block);
    out.u32(linked.number);
    out.u64(offset);
    const std::size_t size = std::min(kOldPageBytes, linked.size - offset);
    block.resize(block.size() + size);
    const base::Result<std::size_t> read = file.read(offset, base::as_writable_bytes(block).last(size));
    if (read && pages_->write(block)) continue;
    on_lost_((read ? system_failure("write an old page").value() : read.error()).detail);
    pages_.reset();
  }
}

void CopyOnWriteDisk::sync() {
  const std::lock_guard lock(pages_mutex_);
  if (!pages_ || std::exchange(synced_, pages_->size()) == pages_->size()) return;
  static_cast<void>(::fdatasync(pages_->descriptor()));  // a replay detects a failure by the checksums
}

std::shared_ptr<CopyOnWriteDisk::Linked> CopyOnWriteDisk::find(std::string_view path) {
  const std::lock_guard lock(names_mutex_);
  const auto found = linked_.find(path);
  return found == linked_.end() ? nullptr : found->second;
}

// Writes to a WAL file are not intercepted and can go to any offset, so save the whole file now.
base::Result<std::unique_ptr<io::LogFile>> CopyOnWriteDisk::open_log_file(std::string_view path) {
  if (const std::shared_ptr<Linked> linked = find(path)) {
    const base::Result<std::unique_ptr<io::PageFile>> file = ForwardingDisk::open_page_file(path, io::Open::existing);
    if (!file) return base::fail(file.error());
    save(*linked, **file, 0, UINT64_MAX);
    sync();
  }
  return ForwardingDisk::open_log_file(path);
}

base::Result<std::unique_ptr<io::PageFile>> CopyOnWriteDisk::open_page_file(std::string_view path, io::Open mode) {
  base::Result<std::unique_ptr<io::PageFile>> file = ForwardingDisk::open_page_file(path, mode);
  std::shared_ptr<Linked> linked = find(path);
  if (!file || linked == nullptr) return file;
  return std::make_unique<File>(*this, std::move(linked), std::move(*file));
}

base::Status CopyOnWriteDisk::rename(std::string_view from, std::string_view to) {
  if (base::Status renamed = ForwardingDisk::rename(from, to); !renamed) return renamed;
  const std::lock_guard lock(names_mutex_);
  const auto moved = linked_.extract(std::string(from));
  if (moved) linked_[std::string(to)] = moved.mapped();
  else linked_.erase(std::string(to));
  return {};
}

base::Status CopyOnWriteDisk::remove(std::string_view path) {
  if (base::Status removed = ForwardingDisk::remove(path); !removed) return removed;
  const std::lock_guard lock(names_mutex_);
  linked_.erase(std::string(path));
  return {};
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
