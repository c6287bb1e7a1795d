#include "apps/lib/flight/copy_on_write_disk.h"

#include <fcntl.h>

#include <filesystem>
#include <utility>

namespace flight::inline lockstep_internal {

// The member has priority over its recordings.
template <typename Call>
auto CopyOnWriteDisk::with_priority(const Call& call) {
  auto result = call();
  if (result || result.error().code != base::Code::no_space) return result;
  const std::optional<FileStatus> root = status_of(root_);
  if (root && recordings_.on_no_space(root->id.first)) result = call();
  return result;
}

class CopyOnWriteDisk::File final : public io::PageFile {
 public:
  // `shared` is the file's ID if a recording shares it.
  File(CopyOnWriteDisk& disk, std::optional<FileId> shared, std::unique_ptr<io::PageFile> file)
      : disk_(disk), shared_(std::move(shared)), file_(std::move(file)) {}

  base::Status write(std::uint64_t offset, std::span<const std::byte> data) override {
    if (shared_) disk_.recordings_.before_change({*shared_, offset, offset + data.size()}, *file_);
    return disk_.with_priority([&] { return file_->write(offset, data); });
  }
  base::Status truncate(std::uint64_t size) override {
    if (shared_) disk_.recordings_.before_change({*shared_, size, UINT64_MAX}, *file_);
    return file_->truncate(size);
  }
  // Syncing the old pages first lets the recording survive a power loss, except during a checkpoint.
  base::Status sync() override {
    if (shared_) disk_.recordings_.sync();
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
  const std::optional<FileId> shared_;
  const std::unique_ptr<io::PageFile> file_;
};

base::Result<MemberFiles> CopyOnWriteDisk::member_files() {
  const base::Result<std::vector<std::string>> folders = list("");
  if (!folders) return base::fail(folders.error());
  MemberFiles found;
  for (const std::string& folder : *folders) {
    if (folder != "wal" && !folder.starts_with("store-")) continue;
    const base::Result<std::vector<std::string>> names = list(folder);
    if (!names) return base::fail(names.error());
    for (const std::string& name : *names) {
      const std::string path = std::string(folder).append("/").append(name);
      const std::optional<FileStatus> status = status_of(root_ + path);
      if (!status) return system_failure(root_ + path);
      found.files.push_back({path, status->size});
      found.ids.insert(status->id);
    }
  }
  return found;
}

base::Status CopyOnWriteDisk::link_into(const Recording& recording) {
  if (base::Status made = make_directory(recording.path + kFilesDirectory); !made) return made;
  for (const KeptFile& file : recording.head.files) {
    const std::string from = root_ + file.path;
    const std::string to = recording.path + kFilesDirectory + file.path;
    static_cast<void>(make_directory(std::filesystem::path(to).parent_path()));  // it may exist; the next calls report other failures
    if (::linkat(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), AT_SYMLINK_FOLLOW) == 0) continue;
    recordings_.before_growth(file.size);
    const base::Result<Descriptor> original = open_file(from, O_RDONLY);
    if (!original) return base::fail(original.error());
    const base::Result<Descriptor> copy = open_file(to, O_WRONLY | O_CREAT | O_EXCL);
    if (!copy) return base::fail(copy.error());
    if (base::Status copied = copy_bytes(original->get(), copy->get(), file.size); !copied) return copied;
  }
  return {};
}

std::optional<FileStatus> CopyOnWriteDisk::find_shared(std::string_view path) const {
  const std::optional<FileStatus> status = status_of(root_ + std::string(path));
  return status && recordings_.shares(status->id) ? status : std::nullopt;
}

// Writes to a WAL file are not intercepted and can go to any offset, so save the whole file now.
base::Result<std::unique_ptr<io::LogFile>> CopyOnWriteDisk::open_log_file(std::string_view path) {
  if (const std::optional<FileStatus> shared = find_shared(path)) {
    const base::Result<std::unique_ptr<io::PageFile>> file = ForwardingDisk::open_page_file(path, io::Open::existing);
    if (!file) return base::fail(file.error());
    recordings_.before_change({shared->id}, **file);
    recordings_.sync();
  }
  return ForwardingDisk::open_log_file(path);
}

base::Result<std::unique_ptr<io::PageFile>> CopyOnWriteDisk::open_page_file(std::string_view path, io::Open mode) {
  base::Result<std::unique_ptr<io::PageFile>> file = with_priority([&] { return ForwardingDisk::open_page_file(path, mode); });
  if (!file || recordings_.is_empty()) return file;
  const std::optional<FileStatus> shared = find_shared(path);
  return std::make_unique<File>(*this, shared ? std::optional(shared->id) : std::nullopt, std::move(*file));
}

base::Status CopyOnWriteDisk::create_directory(std::string_view path) {
  return with_priority([&] { return ForwardingDisk::create_directory(path); });
}

base::Status CopyOnWriteDisk::rename(std::string_view from, std::string_view to) {
  if (const std::optional<FileStatus> replaced = find_shared(to)) recordings_.before_removal(*replaced);
  return ForwardingDisk::rename(from, to);
}

base::Status CopyOnWriteDisk::remove(std::string_view path) {
  if (const std::optional<FileStatus> shared = find_shared(path)) recordings_.before_removal(*shared);
  return ForwardingDisk::remove(path);
}

}  // namespace flight
