#include "io/recording/disk.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/overloaded.h"

namespace io::recording::inline lockstep_internal {

namespace {

std::uint64_t name_hash(std::string_view path, std::uint64_t seed = 0) { return base::hash64(path, seed) & 0x1fffffU; }

// Leaves the ordered section during a disk call, so that no thread waits for another thread's I/O.
class OutsideSections {
 public:
  explicit OutsideSections(Log& log) : log_(log) { log_.step_out(); }
  OutsideSections(const OutsideSections&) = delete;
  OutsideSections& operator=(const OutsideSections&) = delete;
  ~OutsideSections() { log_.step_in(); }

 private:
  Log& log_;
};

template <typename T>
void check_copy(Log& log, const base::Result<T>& result) {
  if (!result) log.differ("an operation on the copy of the member's files failed: " + result.error().detail);
}

// A call that changes nothing that a later read could see.
template <typename Ask>
auto record_disk_call(Context& context, const Request& question, const Ask& ask) {
  const OutsideSections outside(context.log);
  return context.log.answer(question, ask);
}

// A call that a replay repeats on the copy of the files, if it succeeded when it was recorded.
template <typename Change>
base::Status change(Context& context, const Request& question, const Change& perform) {
  const OutsideSections outside(context.log);
  base::Status status = context.log.answer(question, [&] { return perform(context.inner->disk); });
  if (status && context.files != nullptr) check_copy(context.log, perform(*context.files));
  return status;
}

// Other threads see a changed name immediately, so the change is ordered immediately.
template <typename Change>
base::Status change_name(Context& context, const Request& question, const Change& perform) {
  base::Status status = change(context, question, perform);
  if (context.log.strand().depth == 0) context.log.hand_over();
  return status;
}

template <typename File>
base::Status store_opened_file(base::Result<std::unique_ptr<File>> opened, std::unique_ptr<File>& into) {
  if (!opened) return base::fail(opened.error());
  into = std::move(*opened);
  return {};
}

}  // namespace

// A job opens it, and the loop uses it. So it gets its number with its first request.
class Disk::LogFile final : public io::LogFile, private Completion {
 public:
  explicit LogFile(Disk& disk) : disk_(disk), log_(disk.context_.log) {}
  ~LogFile() override {
    if (id_ != 0) disk_.log_files_.erase(id_);
  }

  base::Status open(std::string_view path) {
    return change_name(
        disk_.context_, {Entry::open_log_file, 0, name_hash(path)},
        base::Overloaded{[&](io::Disk& disk) { return store_opened_file(disk.open_log_file(path), below_); },
                         [&](FileCopies& copies) { return store_opened_file(copies.open_page_file(path, Open::existing), copy_); }});
  }

  void write(std::uint64_t offset, std::span<const std::byte> data, Completion& done) override {
    constexpr std::size_t kComparedBytes = 16;  // a WAL batch begins with its checksum
    log_.record_call(
        {Entry::log_write, offset, data.size(), base::as_text(data).substr(0, disk_.context_.is_complete ? data.size() : kComparedBytes)});
    await(done);
    if (below_ != nullptr) below_->write(offset, data, *this);
    if (copy_ != nullptr) check_copy(log_, copy_->write(offset, data));
  }
  void give_up_waiting() override {
    if (below_ != nullptr) below_->give_up_waiting();
  }
  void sync(Completion& done) override {
    log_.record_call({Entry::log_sync});
    await(done);
    if (below_ != nullptr) below_->sync(*this);
  }
  std::optional<Times> last_times() const override {
    const std::optional<Times> times = below_ != nullptr ? below_->last_times() : std::nullopt;
    const std::uint64_t write = log_.number({Entry::log_times}, [&] { return times ? times->write.count() + 1 : 0; });
    if (write == 0) return std::nullopt;
    const std::uint64_t sync = log_.number({Entry::log_times}, [&] { return times->sync.count(); });
    return Times{base::Duration(write - 1), base::Duration(sync)};
  }

  // The completion may destroy the file.
  bool complete_oldest(base::Status status) {
    if (waiting_.empty()) return false;
    Completion& done = *waiting_.front();
    waiting_.pop_front();
    done.complete(std::move(status));
    return true;
  }

 private:
  void await(Completion& done) {
    waiting_.push_back(&done);
    if (id_ != 0) return;
    id_ = disk_.context_.take_object();
    disk_.log_files_[id_] = this;
  }
  void complete(base::Status status) override {
    disk_.loop_.input(Entry::completed, id_, status ? std::string() : to_bytes(status));
    static_cast<void>(complete_oldest(std::move(status)));
  }

  Disk& disk_;
  Log& log_;
  std::uint64_t id_ = 0;
  std::deque<Completion*> waiting_;
  std::unique_ptr<io::LogFile> below_;
  std::unique_ptr<io::PageFile> copy_;
};

class Disk::PageFile final : public io::PageFile {
 public:
  explicit PageFile(Context& context) : context_(context) {}

  base::Status open(std::string_view path, Open mode) {
    return change_name(context_, {Entry::open_page_file, static_cast<std::uint64_t>(mode), name_hash(path)},
                       [&](auto& disk) { return store_opened_file(disk.open_page_file(path, mode), below_); });
  }

  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override { return read(offset, into, true); }
  base::Result<std::size_t> read_at_once(std::uint64_t offset, std::span<std::byte> into) override { return read(offset, into, false); }
  bool has_waited() const override { return has_waited_; }
  base::Status write(std::uint64_t offset, std::span<const std::byte> data) override {
    return change(context_, {Entry::page_write, offset, data.size(), base::as_text(data)},
                  [&](auto& /*disk*/) { return below_->write(offset, data); });
  }
  base::Status truncate(std::uint64_t size) override {
    return change(context_, {Entry::page_truncate, 0, size}, [&](auto& /*disk*/) { return below_->truncate(size); });
  }
  base::Status sync() override {
    return record_disk_call(context_, {Entry::page_sync}, [&] { return below_->sync(); });
  }
  base::Result<std::uint64_t> size() override {
    return record_disk_call(context_, {Entry::page_size}, [&] { return below_->size(); });
  }

 private:
  // The response's number is four times the count of missing bytes, plus these two flags.
  static constexpr std::uint64_t kFailed = 1;
  static constexpr std::uint64_t kWaited = 2;

  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into, bool may_wait) {
    const OutsideSections outside(context_.log);
    std::string error;
    const std::optional<Response> reply = context_.log.exchange({Entry::page_read, offset, into.size()}, [&] {
      const base::Result<std::size_t> count = may_wait ? below_->read(offset, into) : below_->read_at_once(offset, into);
      const std::uint64_t waited = below_->has_waited() ? kWaited : 0;
      if (count) return Response{(into.size() - *count) * 4 + waited, base::as_text(into.first(context_.is_complete ? *count : 0))};
      error = to_bytes(count.error());
      return Response{kFailed + waited, error};
    });
    if (!reply) return Dead<base::Result<std::size_t>>::answer();
    has_waited_ = (reply->number & kWaited) != 0;
    if ((reply->number & kFailed) != 0) return base::fail(from_bytes<base::Error>(reply->bytes));
    into = into.first(into.size() - std::min<std::uint64_t>(reply->number / 4, into.size()));
    if (context_.files != nullptr) read_copy(offset, into);
    else if (below_ == nullptr) std::ranges::copy(base::as_bytes(reply->bytes.substr(0, into.size())), into.begin());
    return into.size();
  }

  // A write that failed halfway has made the recorded file longer than the copy.
  void read_copy(std::uint64_t offset, std::span<std::byte> into) {
    const base::Result<std::size_t> count = below_->read(offset, into);
    check_copy(context_.log, count);
    std::ranges::fill(into.subspan(count.value_or(0)), std::byte{0});
  }

  Context& context_;
  std::unique_ptr<io::PageFile> below_;  // during replay: the copy, if there is one
  bool has_waited_ = false;
};

base::Result<std::unique_ptr<io::LogFile>> Disk::open_log_file(std::string_view path) {
  auto file = std::make_unique<LogFile>(*this);
  if (const base::Status opened = file->open(path); !opened) return base::fail(opened.error());
  return file;
}

base::Result<std::unique_ptr<io::PageFile>> Disk::open_page_file(std::string_view path, Open mode) {
  auto file = std::make_unique<PageFile>(context_);
  if (const base::Status opened = file->open(path, mode); !opened) return base::fail(opened.error());
  return file;
}

base::Status Disk::create_directory(std::string_view path) {
  return record_disk_call(context_, {Entry::create_directory, 0, name_hash(path)},
                          [&] { return context_.inner->disk.create_directory(path); });
}
base::Status Disk::rename(std::string_view from, std::string_view to) {
  return change_name(context_, {Entry::rename, 0, name_hash(from, name_hash(to))}, [&](auto& disk) { return disk.rename(from, to); });
}
base::Status Disk::remove(std::string_view path) {
  return change_name(context_, {Entry::remove, 0, name_hash(path)}, [&](auto& disk) { return disk.remove(path); });
}
base::Result<bool> Disk::exists(std::string_view path) {
  return record_disk_call(context_, {Entry::exists, 0, name_hash(path)}, [&] { return context_.inner->disk.exists(path); });
}
base::Result<std::vector<std::string>> Disk::list(std::string_view directory) {
  return record_disk_call(context_, {Entry::list, 0, name_hash(directory)}, [&] { return context_.inner->disk.list(directory); });
}
base::Status Disk::sync_directory(std::string_view directory) {
  return record_disk_call(context_, {Entry::sync_directory, 0, name_hash(directory)},
                          [&] { return context_.inner->disk.sync_directory(directory); });
}
base::Result<std::uint64_t> Disk::free_bytes() {
  return record_disk_call(context_, {Entry::free_bytes}, [&] { return context_.inner->disk.free_bytes(); });
}
void Disk::rest(base::Duration time) {
  const OutsideSections outside(context_.log);
  context_.log.record_call({Entry::rest, 0, static_cast<std::uint64_t>(time.count())});
  context_.log.hand_over();  // a job may sleep repeatedly, for hours
  if (context_.inner != nullptr) context_.inner->disk.rest(time);
}

bool Disk::complete(const Record& input) {
  const auto found = log_files_.find(input.object);
  return found != log_files_.end() &&
         found->second->complete_oldest(input.bytes.empty() ? base::Status() : from_bytes<base::Status>(input.bytes));
}

}  // namespace io::recording
