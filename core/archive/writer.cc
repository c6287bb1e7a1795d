#include "core/archive/writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/api/level.pb.h"
#include "core/base/assert.h"
#include "core/base/log_entry.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "core/replica/command.h"

namespace archive::inline lockstep_internal {

namespace {

const std::string kNewBaseName = "new-base.part";
const std::string kNewLogName = "new-log.part";

// Returns whether `time` has passed since `since`, or the clock has gone back by that much.
bool has_passed(base::Duration time, base::WallTime since, base::WallTime now) {
  return std::chrono::abs(base::Duration(now.nanoseconds - since.nanoseconds)) >= time;
}

// Returns whether the entry raises a service to a feature level at which its entries have their outcomes.
bool begins_outcomes(const LogSource& source, const LogEntry& entry) {
  if (source.application() == "etcd" || entry.kind() != static_cast<std::uint32_t>(base::EntryKind::command)) return false;
  const base::Result<replica::DecodedCommand> command = replica::decode_command(entry.data());
  if (!command || !command->bytes.starts_with(char{node::kRaiseLevelCommand})) return false;
  lockstep::FeatureLevel request;
  return node::parse(request, command->bytes.substr(1)) && request.level() >= node::to_number(node::Level::release_0_7);
}

// The latest running time that the files record. Those of 0.4.0 have only dates, from which it then goes on.
base::Result<std::int64_t> last_running_time(io::Disk& disk, const History& history, base::WallTime now) {
  std::int64_t last = history.bases.empty() ? 0 : history.bases.back().header.running_time();
  if (!history.logs.empty() && history.logs.back().header.has_source()) {
    base::Result<FileReader> reader = FileReader::open(disk, history.logs.back().name);
    if (!reader) return base::fail(reader.error());
    for (Batch batch; reader->next(batch).value_or(false);) last = std::max(last, batch.running_time());
  }
  for (const File& log : history.logs) last = std::max(last, log.header.running_time());
  return last != 0 ? last : std::min(history.end_time(), now).nanoseconds;
}

}  // namespace

// --- opening ----------------------------------------------------------------------------------------

void Writer::close() {
  is_open_ = false;
  log_.reset();
  unwritten_.reset();
  base_.reset();
}

base::Status Writer::open(base::WallTime now) {
  close();
  position_ = {};
  last_archived_ = last_special_ = {};
  for (const std::string& name : {kNewBaseName, kNewLogName}) {
    if (base::Status removed = remove_file(disk_, name); !removed) return removed;
  }
  // The last process may have died between a rename and its sync.
  if (base::Status synced = disk_.sync_directory(""); !synced) return synced;
  const base::Result<std::vector<History>> histories = read_catalog(disk_);
  if (!histories && histories.error().code != base::Code::not_found) return base::fail(histories.error());
  if (!histories) {
    if (!running_offset_) running_offset_ = now.nanoseconds - monotonic_.since_start().count();
    is_open_ = true;
    return {};
  }

  const bool follows_error = running_offset_.has_value();
  if (!follows_error) {
    const auto timed =
        std::find_if(histories->rbegin(), histories->rend(), [](const History& one) { return one.end_time() != base::WallTime(); });
    const base::Result<std::int64_t> last = timed != histories->rend() ? last_running_time(disk_, *timed, now) : now.nanoseconds;
    if (!last) return base::fail(last.error());
    running_offset_ = *last - monotonic_.since_start().count();
  }
  if (base::Status begun = upkeep_.begin(*histories, histories->back().number, {now, running_time()}); !begun) return begun;
  while (follows_error && upkeep_.is_expiring()) {
    if (const auto stepped = upkeep_.step(); !stepped) return base::fail(stepped.error());
  }
  if (base::Status loaded = load(histories->back()); !loaded) return loaded;
  is_open_ = true;
  position_.has_upkeep = !upkeep_.is_idle();
  return {};
}

base::Status Writer::load(const History& history) {
  position_.history = history.number;
  position_.source = history.source;
  if (base::Status checked = history.check_formats(); !checked) return checked;
  // No file is ever replaced, so the log cannot go on after one that is unreadable.
  const File* const newest = history.logs.empty() ? nullptr : &history.logs.back();
  if (newest != nullptr && (!newest->header.has_source() || (newest->damage && newest->name.kind == FileName::Kind::log))) {
    position_.has_ended = true;
    return {};
  }

  for (const File& base : history.bases) {
    if (upkeep_.is_sound(base)) position_.base = base.header;
  }
  position_.last = base::LogIndex(position_.base.index());
  if (newest == nullptr) return {};

  position_.last = newest->summary.last;
  const bool has_entry = newest->summary.last >= newest->name.index;
  last_archived_ = has_entry ? position_.last : base::LogIndex(newest->header.previous_index());
  for (const File& file : history.logs) {
    if (file.summary.last == position_.last && file.summary.last_hash != 0) position_.last_hash = file.summary.last_hash;
  }
  position_.last_time = newest->summary.last_time;
  position_.base_needed_from = last_special_ = base::LogIndex(newest->header.base_needed_from());
  const base::LogIndex base_index(position_.base.index());
  if (history.extent_from(base_index).last < position_.last) {
    position_.base_needed_from = std::max(position_.base_needed_from, base_index.next());
  }
  return newest->name.kind == FileName::Kind::open_log ? continue_log(newest->name, newest->header) : base::Status();
}

// Replaces the open file with a copy that has this header.
base::Status Writer::continue_log(FileName name, const Header& header) {
  base::Result<FileReader> reader = FileReader::open(disk_, name);
  if (!reader) return base::fail(reader.error());
  if (base::Status opened = open_log(header); !opened) return opened;
  for (Batch batch;;) {
    const base::Result<bool> has_batch = reader->next(batch);
    if (!has_batch) return base::fail(has_batch.error());
    if (!*has_batch) break;
    // The headers of releases up to 0.5.0 do not say from where a base is needed.
    Header unused;
    note_special_entries(batch, log_->summary.last.next(), unused);
    if (base::Status written = write(batch); !written) return written;
  }
  if (log_->summary.last != position_.last) return base::fail(base::Code::io, "two reads of " + to_text(name) + " differ");
  return log_->file.move_to(to_text(name));
}

// --- the log ----------------------------------------------------------------------------------------

Header Writer::header_for(base::LogIndex index, base::WallTime now) const {
  Header header;
  *header.mutable_source() = position_.source;
  header.set_history(position_.history);
  header.set_index(index.value());
  header.set_created_at(now.nanoseconds);
  header.set_running_time(running_time());
  header.set_base_needed_from(last_special_.value());
  return header;
}

base::Status Writer::open_log(const Header& header) {
  base::Result<FileWriter> file = FileWriter::create(disk_, kNewLogName, header);
  if (!file) return base::fail(file.error());
  const base::LogIndex first(header.index());
  const FileName name{FileName::Kind::open_log, header.history(), first, {}};
  log_ = {std::move(*file), name, header, {first.previous(), 0, 0, {}, {}}, std::nullopt};
  return {};
}

// Returns whether the batch has an entry after which a new base is needed:
//   - An amendment: a member may have applied the amended entry without it, and served it so.
//   - The report of a divergence: the newest base may be from the member that differs.
//   - A service's switch to outcomes: only a build with unchanged handlers can replay the entries before it.
// It notes those entries in the position and in the header.
bool Writer::note_special_entries(const Batch& batch, base::LogIndex first, Header& header) {
  bool has_special_entry = false;
  base::LogIndex index = first;
  for (const LogEntry& entry : batch.entries()) {
    const std::optional<base::LogIndex> agreed = reported_divergence(entry);
    if (agreed) {
      lockstep::records::Divergence& divergence = *header.add_divergences();
      divergence.set_reported_at(index.value());
      divergence.set_agreed_index(agreed->value());
    }
    if (agreed || entry.is_amendment() || begins_outcomes(position_.source, entry)) {
      position_.base_needed_from = std::max(position_.base_needed_from, index);
      last_special_ = index;
      header.set_base_needed_from(index.value());
      has_special_entry = true;
    }
    index = index.next();
  }
  return has_special_entry;
}

base::Status Writer::write(const Batch& batch) {
  log_->summary.add(batch);
  if (!log_->first_entry_at && !batch.entries().empty()) log_->first_entry_at = base::WallTime{batch.received_at()};
  return log_->file.append(batch.SerializeAsString());
}

base::Status Writer::append(Batch batch) {
  ASSERT(is_open_);
  ASSERT(position_.last != base::LogIndex());
  const base::WallTime now{batch.received_at()};
  batch.set_running_time(running_time());
  if (log_ && batch.entries().empty() && !has_passed(std::chrono::seconds(1), position_.last_time, now)) {
    if (batch.sent_at() != 0) unwritten_ = std::move(batch);
    return {};
  }
  const bool is_new_file = !log_;
  Header header = is_new_file ? header_for(position_.last.next(), now) : log_->header;
  const bool has_special_entry = note_special_entries(batch, position_.last.next(), header);
  base::Status written;
  if (is_new_file) {
    header.set_previous_index(last_archived_.value());
    written = open_log(header);
  } else if (has_special_entry) {
    written = continue_log(log_->name, header);
  }
  // It shows until when the entries of this batch were not committed.
  if (written && unwritten_ && !batch.entries().empty()) written = write(*unwritten_);
  unwritten_.reset();
  if (written) written = write(batch);
  if (written) written = is_new_file ? log_->file.move_to(to_text(log_->name)) : log_->file.sync();
  if (!written) return written;
  position_.last_time = now;
  if (batch.entries().empty()) return {};
  position_.last = last_archived_ = log_->summary.last;
  position_.last_hash = log_->summary.last_hash;
  return log_->file.size() >= options_.file_bytes ? seal() : base::Status();
}

base::Status Writer::seal() {
  ASSERT(is_open_);
  if (!log_ || !log_->first_entry_at) return {};
  const FileName sealed{FileName::Kind::log, log_->name.history, log_->name.index, log_->summary.last};
  base::Status done = log_->file.seal(log_->summary, to_text(sealed));
  log_.reset();
  return done;
}

base::Status Writer::seal_if_due(base::WallTime now) {
  const bool is_due = log_ && log_->first_entry_at && has_passed(options_.file_time, *log_->first_entry_at, now);
  return is_due ? seal() : base::Status();
}

// Afterwards no file is open. One without entries keeps its name, because it shows for how long the last state has lasted.
base::Status Writer::end_log() {
  base::Status ended = log_ && unwritten_ ? write(*unwritten_) : base::Status();
  unwritten_.reset();
  if (ended && log_) ended = log_->first_entry_at ? seal() : log_->file.sync();
  log_.reset();
  return ended;
}

base::Status Writer::skip_to(base::LogIndex index) {
  ASSERT(is_open_);
  ASSERT(index > position_.last);
  if (base::Status ended = end_log(); !ended) return ended;
  position_.last = position_.base_needed_from = index;
  position_.last_hash = 0;
  return {};
}

base::Status Writer::begin_history(const LogSource& source, std::uint32_t archive_id) {
  ASSERT(is_open_);
  ASSERT(archive_id <= kArchiveIdMax);
  if (base::Status dropped = drop_base(); !dropped) return dropped;
  if (base::Status ended = end_log(); !ended) return ended;
  const std::uint32_t number = (position_.history != 0 ? position_.history : archive_id * kHistoriesPerArchive) + 1;
  position_ = {};
  position_.history = number;
  position_.source = source;
  last_archived_ = last_special_ = {};
  return {};
}

// --- bases ------------------------------------------------------------------------------------------

base::Status Writer::begin_base(base::LogIndex index, const std::string& software, base::WallTime now) {
  ASSERT(is_open_);
  base_.reset();
  Header header = header_for(index, now);
  header.set_software(software);
  base::Result<FileWriter> file = FileWriter::create(disk_, kNewBaseName, header);
  if (!file) return base::fail(file.error());
  base_ = {std::move(*file), std::move(header), {}, {}};
  return {};
}

// Each piece is synced, so that no long sync holds up the log.
base::Status Writer::add_to_base(std::string piece) {
  ASSERT(base_.has_value());
  if (base::Status written = base_->file.append(piece); !written) return written;
  base_->parser.feed(std::move(piece));
  for (;;) {
    const base::Result<std::optional<sqlite::RowView>> row = base_->parser.next();
    if (!row) return base::fail(row.error());
    if (!*row) return base_->file.sync();
    base_->rows.add(hash(**row));
  }
}

base::Status Writer::finish_base() {
  ASSERT(base_.has_value());
  if (!base_->parser.has_ended() || base_->parser.header()->rows != base_->rows) {
    return base::fail(base::Code::damaged, "the member's snapshot is incomplete, or does not match its hash");
  }
  const Header header = base_->header;
  const FileName name{FileName::Kind::base, header.history(), base::LogIndex(header.index()), {}};
  // An idle cluster sends the same base again. No file is ever replaced, so after a damaged one only a new history has a name for it.
  const base::Result<File> existing = read_file(disk_, name);
  if (!existing && existing.error().code != base::Code::not_found) return base::fail(existing.error());
  const bool is_name_taken = existing ? !upkeep_.is_sound(*existing) || !is_same_source(existing->header.source(), header.source())
                                      : upkeep_.damage().contains(to_text(name));
  if (is_name_taken) {
    mark_damaged(name, "the file " + to_text(name) + " is damaged, and has the name that a new base needs");
    position_.has_ended = true;
    return drop_base();
  }
  if (base::Status done = existing ? drop_base() : base_->file.seal({}, to_text(name)); !done) return done;
  base_.reset();
  if (header.index() >= position_.base.index()) position_.base = header;
  return begin_upkeep({header.created_at()});
}

base::Status Writer::drop_base() {
  base_.reset();
  return remove_file(disk_, kNewBaseName);
}

// --- upkeep -----------------------------------------------------------------------------------------

void Writer::mark_damaged(const FileName& name, const std::string& why) {
  position_.damage = why;
  if (name.history != position_.history) return;
  if (name.kind != FileName::Kind::base) position_.base_needed_from = std::max(position_.base_needed_from, name.last);
  else if (name.index.value() == position_.base.index()) position_.base.Clear();
}

base::Status Writer::check_presence() {
  ASSERT(is_open_);
  if (log_) {
    const base::Result<bool> exists = disk_.exists(to_text(log_->name));
    if (!exists) return base::fail(exists.error());
    if (!*exists) return base::fail(base::Code::io, "another program has removed the open file " + to_text(log_->name));
  }
  if (position_.base.index() == 0) return {};

  const FileName name{FileName::Kind::base, position_.history, base::LogIndex(position_.base.index()), {}};
  const base::Result<File> base = read_file(disk_, name);
  if (!base && base.error().code != base::Code::not_found) return base::fail(base.error());
  if (!base || base->damage) mark_damaged(name, base ? base->damage->detail : "the file " + to_text(name) + " is missing");
  return {};
}

base::Status Writer::begin_upkeep(base::WallTime now) {
  ASSERT(is_open_);
  if (position_.has_upkeep || position_.base.index() == 0) return {};
  base::Result<std::vector<History>> histories = read_catalog(disk_);
  if (!histories) return base::fail(histories.error());
  for (const History& history : *histories) {
    if (history.number != position_.history) continue;
    const Extent extent = history.extent_from(base::LogIndex(position_.base.index()));
    if (position_.has_usable_base() && extent.last < position_.last) {
      mark_damaged({FileName::Kind::log, history.number, extent.last.next(), position_.last}, extent.reason);
    }
  }
  base::Status begun = upkeep_.begin(std::move(*histories), position_.history, {now, running_time()});
  position_.has_upkeep = !upkeep_.is_idle();
  return begun;
}

base::Status Writer::continue_upkeep() {
  ASSERT(is_open_);
  if (!position_.has_upkeep) return {};
  const base::Result<std::optional<FileName>> damaged = upkeep_.step();
  if (!damaged) return base::fail(damaged.error());
  if (*damaged) mark_damaged(**damaged, upkeep_.damage().at(to_text(**damaged)));
  position_.has_upkeep = !upkeep_.is_idle();
  return {};
}

}  // namespace archive
