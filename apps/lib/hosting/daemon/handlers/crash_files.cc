#include "apps/lib/hosting/daemon/handlers/crash_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "core/service/schema.h"
#include "io/real/data_directory.h"
#include "io/real/errors.h"
#include "io/real/log_fatal.h"

namespace hosting::inline lockstep_internal {

using service::RunningNote;

static_assert(service::kCrashesDirectory == "crashes");

namespace {

// One kill is ordinary, and should not slow down the next process.
constexpr std::uint64_t kKillsUntilCaution = 2;
// Handlers are several times slower meanwhile. A start replays its entries at once, and clients repeat their calls within seconds.
constexpr std::chrono::minutes kCautionTime(1);
// A frozen disk costs a cautious process this much, once.
constexpr base::Duration kNoteTimeout = std::chrono::milliseconds(5);

}  // namespace

CrashFiles::CrashFiles(const std::string& data_directory, const lockstep::detail::Definition& definition, io::real::FileMirror& mirror)
    : directory_(::open(data_directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)), mirror_(mirror) {
  ::mkdirat(directory_.get(), "crashes", io::real::kDirectoryMode);
  const auto file = mirror_.add(directory_.get(), service::kRunningNotePath, sizeof(NoteFile));
  if (!file) {
    const io::LogField error{"error", std::string_view(file.error().detail)};
    io::real::log_from_any_thread(io::Level::warn, "if this process is killed in a handler, its successor will not know", {&error, 1});
    return;
  }
  file_ = reinterpret_cast<NoteFile*>(file->data());
  note_.emplace(file_->memory);
  is_cautious_ = file_->kill_count >= kKillsUntilCaution;
  cautious_until_ = std::chrono::steady_clock::now() + kCautionTime;
  file_->kill_count = std::min(file_->kill_count, kKillsUntilCaution) + 1;

  for (const RunningNote::Slot& death : note_->last_death()) {
    // A library's crash reporter has ended that process, which has logged its signal.
    if (::faccessat(directory_.get(), path_of(death.place).data(), F_OK, 0) == 0) continue;

    const std::string handler = service::handler_name(definition, death.place.handler);
    const std::vector<io::LogField> fields = {{"handler", std::string_view(handler)},
                                              {"deaths-there", static_cast<std::int64_t>(death.deaths)}};
    io::real::log_from_any_thread(io::Level::warn, "the previous process was killed while a handler was running", fields);
  }
  for (const service::CrashRecord& record : note_->records()) write_record(record);
}

bool CrashFiles::write_record(const service::CrashRecord& record) const {
  ::mkdirat(directory_.get(), "crashes", io::real::kDirectoryMode);
  const io::real::Descriptor file(::openat(directory_.get(), path_of(record).data(), O_WRONLY | O_CREAT | O_CLOEXEC, io::real::kFileMode));
  return file.is_open();
}

void CrashFiles::acquit_all() {
  if (file_ != nullptr) *file_ = {};
  mirror_.write_now();
}

// A process that has lived for this long ends the series of kills.
void CrashFiles::end_caution_if_due() {
  if (file_ == nullptr || std::chrono::steady_clock::now() < cautious_until_) return;
  cautious_until_ = std::chrono::steady_clock::time_point::max();
  is_cautious_ = false;
  std::atomic_ref(file_->kill_count) = 1;
}

void CrashFiles::publish_note() {
  if (is_cautious_.load(std::memory_order_relaxed)) mirror_.write_within(kNoteTimeout);
  else mirror_.announce_change();
}

void CrashFiles::remove_record(const service::CrashRecord& record) const {
  const io::real::Descriptor crashes(::openat(directory_.get(), "crashes", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (crashes.is_open() && ::unlinkat(directory_.get(), path_of(record).data(), 0) == 0 && ::fsync(crashes.get()) == 0) return;
  if (errno == ENOENT) return;  // another delivery of the same request has removed it
  io::real::log_fatal("a handler has survived a signal, but its crash record cannot be removed", io::real::reason_text(errno));
  ::_exit(1);
}

RunningNote::Slot* CrashFiles::enter(const service::CrashRecord& place, bool is_delivery) {
  std::unique_lock lock(deliveries_mutex_, std::defer_lock);
  if (is_delivery) lock.lock();
  if (!note_) return nullptr;
  RunningNote::Slot* const slot = note_->enter(place, is_delivery ? RunningNote::Activity::delivery : RunningNote::Activity::handler);
  publish_note();
  return slot;
}

void CrashFiles::leave(RunningNote::Slot& slot, bool is_delivery) {
  std::unique_lock lock(deliveries_mutex_, std::defer_lock);
  if (is_delivery) lock.lock();
  RunningNote::leave(slot);
  // Otherwise the file of a cautious process would nearly always name a handler, and any kill would be blamed on that.
  publish_note();
}

void CrashFiles::set_storing(const std::optional<service::CrashRecord>& place) {
  if (storing_ != nullptr) RunningNote::leave(*storing_);
  storing_ = note_ && place ? note_->enter(*place, RunningNote::Activity::storing) : nullptr;
  publish_note();
}

bool CrashFiles::is_suspect(const service::CrashRecord& delivery) {
  const std::lock_guard lock(deliveries_mutex_);
  return note_ && note_->is_suspect(delivery);
}

void CrashFiles::on_starting() {
  if (file_ != nullptr && std::atomic_ref(file_->kill_count) == 0) std::atomic_ref(file_->kill_count) = 1;
}

void CrashFiles::on_stopping() {
  if (!note_) return;
  const std::lock_guard lock(deliveries_mutex_);
  note_->acquit_unfinished();
  std::atomic_ref(file_->kill_count) = 0;
}

}  // namespace hosting
