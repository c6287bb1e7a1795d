#include "core/archive/upkeep.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace archive::inline lockstep_internal {

base::Status remove_file(io::Disk& disk, const std::string& name) {
  base::Status removed = disk.remove(name);
  return !removed && removed.error().code == base::Code::not_found ? base::Status() : removed;
}

base::Status Upkeep::begin(std::vector<History> histories, std::uint32_t current, const ArchiveTime& now) {
  unread_.clear();
  reader_.reset();
  expiry_.reset();
  const auto own = std::find_if(histories.begin(), histories.end(), [current](const History& one) { return one.number == current; });
  if (own == histories.end()) return {};
  const base::Result<std::vector<FileName>> names = list_files(disk_);
  if (!names) return base::fail(names.error());

  // The catalog has read only the ends of each file.
  for (History& history : histories) {
    for (File& base : history.bases) {
      if (!base.damage && !is_sound(base)) base.damage = base::Error{base::Code::damaged, damage_.at(to_text(base.name))};
    }
  }
  expiry_ = find_expired({histories, *own, now, retention_}, *names);
  if (expiry_) unread_.push_back(expiry_->kept);

  const auto newest = std::find_if(own->bases.rbegin(), own->bases.rend(), [](const File& base) { return !base.damage; });
  if (newest == own->bases.rend()) return {};
  unread_.push_back(newest->name);
  for (const File& log : own->logs) {
    if (log.name.kind == FileName::Kind::log && log.name.last > newest->name.index) unread_.push_back(log.name);
  }
  return {};
}

// Returns false at the end of the file.
base::Result<bool> Upkeep::read_some() {
  if (!reader_) {
    base::Result<FileReader> opened = FileReader::open(disk_, unread_.front());
    if (!opened) return base::fail(opened.error());
    reader_.emplace(std::move(*opened));
  }
  std::string record;
  for (std::size_t bytes = 0; bytes < step_bytes_; bytes += record.size()) {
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
  const std::optional<Expiry> expiry = std::exchange(expiry_, std::nullopt);
  unread_.pop_front();
  reader_.reset();
  if (!has_more) {
    damage_[to_text(name)] = has_more.error().detail;
    return name;
  }
  if (base::Status removed = expiry ? remove_expired(*expiry) : base::Status(); !removed) return base::fail(removed.error());
  return std::nullopt;
}

base::Status Upkeep::remove_expired(const Expiry& expiry) {
  ASSERT(expiry.kept.kind == FileName::Kind::base);
  ASSERT(!damage_.contains(to_text(expiry.kept)));
  // The bases go first, so that a crash leaves no base whose log seems to be missing.
  for (const bool are_bases : {true, false}) {
    for (const FileName& name : expiry.expired) {
      if ((name.kind == FileName::Kind::base) != are_bases) continue;
      if (base::Status removed = remove_file(disk_, to_text(name)); !removed) return removed;
    }
    if (base::Status synced = disk_.sync_directory(""); !synced) return synced;
  }
  return {};
}

}  // namespace archive
