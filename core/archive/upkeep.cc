#include "core/archive/upkeep.h"

#include <algorithm>
#include <utility>

#include "core/archive/target.h"
#include "core/base/assert.h"

namespace archive::inline lockstep_internal {

namespace {

bool is_superseded_by(const FileName& base, const FileName& name) {
  if (name.history != base.history) return name.history < base.history && archive_of(name.history) == archive_of(base.history);
  return name.kind == FileName::Kind::base ? name.index < base.index : name.kind == FileName::Kind::log && name.last <= base.index;
}

bool has_files_before(const FileName& base, const std::vector<History>& histories) {
  const auto is_superseded = [&base](const File& file) { return is_superseded_by(base, file.name); };
  return std::any_of(histories.begin(), histories.end(), [&](const History& one) {
    if (one.number != base.history && is_abandoned(histories, one)) return false;
    return std::any_of(one.bases.begin(), one.bases.end(), is_superseded) || std::any_of(one.logs.begin(), one.logs.end(), is_superseded);
  });
}

std::int64_t running_time_of(const File& file) {
  return file.header.running_time() != 0 ? file.header.running_time() : file.header.created_at();
}

}  // namespace

base::Status remove_file(io::Disk& disk, const std::string& name) {
  base::Status removed = disk.remove(name);
  return !removed && removed.error().code == base::Code::not_found ? base::Status() : removed;
}

// A file that was copied from another archive must not make ours expire. So a base replaces earlier histories only if it is of their
// cluster, and was taken after their end.
const File* Upkeep::newest_expired_base(const std::vector<History>& histories, const History& current, const ArchiveTime& now) const {
  const File* newest = nullptr;
  const History* first = nullptr;
  std::int64_t earlier_end = 0;
  for (const History& history : histories) {
    if (archive_of(history.number) != archive_of(current.number)) continue;
    if (!history.check_formats()) return nullptr;
    if (first == nullptr || first->source.application().empty()) first = &history;

    for (const File& base : history.bases) {
      if (!is_sound(base)) continue;
      if (!is_same_cluster(history.source, first->source)) return newest;
      const base::Duration age(now.running - running_time_of(base));
      const base::Duration wall_age(now.wall.nanoseconds - base.header.created_at());
      if (age >= retention_ && std::chrono::abs(wall_age) >= retention_ && running_time_of(base) >= earlier_end) newest = &base;
    }
    for (const std::vector<File>* const files : {&history.bases, &history.logs}) {
      for (const File& file : *files) {
        // A file of 0.4.0 has only its date, which may lie in the future.
        if (running_time_of(file) <= now.running) earlier_end = std::max(earlier_end, running_time_of(file));
      }
    }
  }
  return newest;
}

void Upkeep::begin(const std::vector<History>& histories, const History& current, const ArchiveTime& now) {
  unread_.clear();
  reader_.reset();
  oldest_needed_.reset();
  abandoned_.clear();
  for (const History& history : histories) {
    if (is_abandoned(histories, history)) abandoned_.insert(history.number);
  }

  const File* const oldest = retention_ != base::Duration() ? newest_expired_base(histories, current, now) : nullptr;
  if (oldest != nullptr && has_files_before(oldest->name, histories)) unread_.push_back(oldest_needed_.emplace(oldest->name));

  const auto newest = std::find_if(current.bases.rbegin(), current.bases.rend(), [this](const File& base) { return is_sound(base); });
  if (newest == current.bases.rend()) return;
  unread_.push_back(newest->name);
  for (const File& log : current.logs) {
    if (log.name.kind == FileName::Kind::log && log.name.last > newest->name.index) unread_.push_back(log.name);
  }
}

// Returns false at the end of the file.
base::Result<bool> Upkeep::read_some() {
  constexpr std::size_t kStepBytes = 4U << 20U;
  if (!reader_) {
    base::Result<FileReader> opened = FileReader::open(disk_, unread_.front());
    if (!opened) return base::fail(opened.error());
    reader_.emplace(std::move(*opened));
  }
  std::string record;
  for (std::size_t bytes = 0; bytes < kStepBytes; bytes += record.size()) {
    if (base::Result<bool> has_record = reader_->next(record); !has_record || !*has_record) return has_record;
  }
  return true;
}

base::Result<std::optional<FileName>> Upkeep::step() {
  ASSERT(!is_idle());
  const base::Result<bool> has_more = read_some();
  if (has_more.value_or(false)) return std::nullopt;
  // A file that cannot be opened now may well be whole.
  const bool is_disk_error =
      !has_more && !reader_ && has_more.error().code != base::Code::damaged && has_more.error().code != base::Code::not_found;
  if (is_disk_error) return base::fail(has_more.error());

  const FileName name = unread_.front();
  const bool is_oldest_needed = std::exchange(oldest_needed_, std::nullopt).has_value();
  unread_.pop_front();
  reader_.reset();
  if (!has_more) {
    damage_[to_text(name)] = has_more.error().detail;
    return name;
  }
  if (base::Status removed = is_oldest_needed ? remove_before(name) : base::Status(); !removed) return base::fail(removed.error());
  return std::nullopt;
}

base::Status Upkeep::remove_before(const FileName& kept) {
  ASSERT(kept.kind == FileName::Kind::base);
  ASSERT(!damage_.contains(to_text(kept)));
  // The catalog omits log files that overlap others.
  const base::Result<std::vector<FileName>> names = list_files(disk_);
  if (!names) return base::fail(names.error());

  // The bases go first, so that a crash leaves no base whose log seems to be missing.
  for (const bool are_bases : {true, false}) {
    for (auto name = names->begin(); name != names->end(); ++name) {
      if (name->history != kept.history && abandoned_.contains(name->history)) continue;
      // The open file before a gap has only the times of a quiet period.
      const auto next = std::next(name);
      const bool is_left_open = name->kind == FileName::Kind::open_log && name->history == kept.history && next != names->end() &&
                                next->history == kept.history && next->index <= kept.index.next();
      if ((name->kind == FileName::Kind::base) != are_bases || (!is_superseded_by(kept, *name) && !is_left_open)) continue;
      if (base::Status removed = remove_file(disk_, to_text(*name)); !removed) return removed;
    }
    if (base::Status synced = disk_.sync_directory(""); !synced) return synced;
  }
  return {};
}

}  // namespace archive
