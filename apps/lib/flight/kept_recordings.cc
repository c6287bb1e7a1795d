#include "apps/lib/flight/kept_recordings.h"

#include <algorithm>

#include "apps/lib/flight/recording_directory.h"

namespace flight::inline lockstep_internal {

namespace {

constexpr std::size_t kCrashesMax = 2;
constexpr std::int64_t kShortLifeNanoseconds = 60'000'000'000;

// Returns the recordings to delete. Among three crashes that is the oldest, or the middle one if that is short, so that a crash loop does
// not displace its cause.
std::set<std::string> surplus_archives(const std::vector<Recording>& archives, std::size_t renewals_max) {
  std::set<std::string> surplus;
  std::vector<const Recording*> crashes;
  std::vector<const Recording*> renewals;
  for (const Recording& one : archives) {
    const bool is_crash = has_ended_badly(one);
    std::vector<const Recording*>& kept = is_crash ? crashes : renewals;
    kept.push_back(&one);
    if (kept.size() <= (is_crash ? kCrashesMax : renewals_max)) continue;
    const bool was_short = is_crash && kept[1]->last_written.nanoseconds - kept[1]->head.began.nanoseconds < kShortLifeNanoseconds;
    const auto gone = kept.begin() + (was_short ? 1 : 0);
    surplus.insert((*gone)->path);
    kept.erase(gone);
  }
  return surplus;
}

}  // namespace

base::Status KeptRecordings::open_archives(const MemberFiles& files) {
  std::vector<Recording> archives = archives_on(options_.shelf);
  const std::set<std::string> surplus = surplus_archives(archives, options_.renewals_max);
  std::stable_partition(archives.begin(), archives.end(), std::not_fn(has_ended_badly));
  base::Status status;
  for (const Recording& recording : archives) {
    Kept& kept = archives_.emplace_back();
    kept.path = recording.path;
    kept.is_crash = has_ended_badly(recording);
    kept.is_surplus = surplus.contains(recording.path);
    kept.bytes = recording.tape_bytes;
    base::Result<std::unique_ptr<OldPages>> pages = OldPages::open(recording, files.ids);
    if (!pages) {
      status = base::fail(pages.error());
      continue;
    }
    kept.pages = std::move(*pages);
    kept.bytes += kept.pages->initial_bytes();
    all_.push_back(&kept);
  }
  return status;
}

base::Status KeptRecordings::open_current(const Recording& recording, const MemberFiles& files) {
  base::Result<std::unique_ptr<OldPages>> pages = OldPages::open(recording, files.ids);
  if (!pages) return base::fail(pages.error());
  current_.pages = std::move(*pages);
  current_.bytes = current_.pages->initial_bytes();
  all_.insert(all_.begin(), &current_);
  return {};
}

bool KeptRecordings::shares(FileId file) const {
  return std::ranges::any_of(all_, [file](const Kept* kept) { return !kept->is_deleted && kept->pages->shares(file); });
}

std::uint64_t KeptRecordings::bytes() const {
  std::uint64_t sum = current_.is_deleted ? 0 : current_.bytes.load();
  for (const Kept& archive : archives_) sum += archive.is_deleted ? 0 : archive.bytes.load();
  return sum;
}

std::vector<std::string> KeptRecordings::take_deleted_crashes() {
  std::vector<std::string> paths;
  for (Kept& archive : archives_) {
    if (archive.is_crash && archive.is_deleted && !std::exchange(archive.is_reported, true)) paths.push_back(archive.path);
  }
  return paths;
}

void KeptRecordings::erase(Kept& archive) {
  if (archive.is_deleted.exchange(true)) return;
  if (archive.pages != nullptr) archive.pages->close();
  remove_recording(archive.path);
}

void KeptRecordings::before_growth(std::uint64_t bytes) {
  current_.bytes += bytes;
  for (Kept& archive : archives_) {
    if (archive.is_deleted) continue;
    const bool is_in_the_way =
        !archive.is_crash && (this->bytes() > options_.bytes_max / 8 * 7 || free_bytes_at(options_.shelf) < 2 * options_.free_bytes_min);
    if (archive.is_surplus || is_in_the_way || !is_recording(archive.path)) erase(archive);  // an operator may have deleted it
  }
  free_disk_space();
}

// The margin is for the headers, and for what a crashing member writes last.
void KeptRecordings::free_disk_space() {
  for (Kept& archive : archives_) {
    const bool is_last_crash = archive.is_crash && &archive == &archives_.back();
    if (!archive.is_deleted && !is_last_crash && (bytes() > options_.bytes_max / 64 * 63 || is_disk_full())) erase(archive);
  }
  exceeds_limit_ = bytes() > options_.bytes_max;
}

void KeptRecordings::before_change(const FileChange& change, io::PageFile& file) {
  for (Kept* const kept : all_) {
    const std::uint64_t bytes = kept->pages->unsaved_bytes(change);
    if (bytes == 0) continue;
    kept->bytes += bytes;
    free_disk_space();
    const base::Status saved =
        is_disk_full() ? base::fail(base::Code::no_space, "its disk is nearly full") : kept->pages->save(change, file);
    if (saved) continue;
    kept->pages->close();
    kept == &current_ ? options_.on_current_lost(saved.error().detail) : erase(*kept);
  }
}

// From now on the recordings alone hold the file. Each counts all of it.
void KeptRecordings::before_removal(const FileStatus& file) {
  for (Kept* const kept : all_) {
    if (kept->pages->shares(file.id)) kept->bytes += file.size;
  }
  free_disk_space();
}

// A recording's links keep the files that the member has removed, such as the whole store that a repair replaces.
bool KeptRecordings::on_no_space(std::uint64_t device) {
  const std::optional<FileStatus> shelf = status_of(options_.shelf);
  if (!shelf || shelf->id.first != device || !is_disk_full()) return false;
  bool had_any = false;
  for (Kept& archive : archives_) {
    had_any = had_any || !archive.is_deleted;
    erase(archive);
  }
  if (current_.pages == nullptr || current_.is_deleted) return had_any;
  current_.pages->close();
  if (options_.on_current_lost) options_.on_current_lost("its disk is full");
  return true;
}

void KeptRecordings::sync() {
  for (Kept* const kept : all_) kept->pages->sync();
}

void KeptRecordings::close_current() {
  current_.is_deleted = true;
  if (current_.pages != nullptr) current_.pages->close();
}

void KeptRecordings::write_indexes() {
  for (Kept* const kept : all_) kept->pages->write_index();
}

}  // namespace flight
