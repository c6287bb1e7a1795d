#include "core/archive/writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/assert.h"

namespace archive::inline lockstep_internal {

namespace {

const std::string kNewBaseName = "new-base.part";
const std::string kNewLogName = "new-log.part";

// Also true if the clock has gone back that far.
bool has_passed(base::Duration time, base::WallTime since, base::WallTime now) {
  return std::chrono::abs(base::Duration(now.nanoseconds - since.nanoseconds)) >= time;
}

// Fails if a later release has written a file.
base::Status check_formats(const History& history) {
  for (const std::vector<File>* const files : {&history.bases, &history.logs}) {
    for (const File& file : *files) {
      if (file.damage && file.damage->code == base::Code::invalid) return base::fail(*file.damage);
    }
  }
  return {};
}

// The newest sound base from before `limit`. A file that was copied from another archive must not make ours expire. So a base
// replaces earlier histories only if it is of their cluster, and was taken after their end.
const File* newest_base_before(base::WallTime limit, const std::vector<History>& histories) {
  const File* newest = nullptr;
  base::WallTime earlier_end;
  for (const History& history : histories) {
    if (!check_formats(history)) return nullptr;
    base::WallTime end = earlier_end;
    for (const File& log : history.logs) end = std::max(end, log.summary.last_time);
    for (const File& base : history.bases) {
      if (base.damage) continue;
      const base::WallTime taken_at{base.header.created_at()};
      end = std::max(end, taken_at);
      const bool is_foreign = newest != nullptr && !is_same_cluster(base.header.source(), newest->header.source());
      if (taken_at > limit || is_foreign) return newest;
      if (taken_at >= earlier_end) newest = &base;
    }
    earlier_end = end;
  }
  return newest;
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
  last_archived_ = {};
  for (const std::string& name : {kNewBaseName, kNewLogName}) {
    if (base::Status removed = remove(name); !removed) return removed;
  }
  // The last process may have died between a rename and its sync.
  if (base::Status synced = disk_.sync_directory(""); !synced) return synced;
  if (base::Status expired = expire(now); !expired) return expired;
  const base::Result<std::vector<History>> histories = read_catalog(disk_);
  if (!histories && histories.error().code != base::Code::not_found) return base::fail(histories.error());
  if (base::Status loaded = histories ? load(histories->back()) : base::Status(); !loaded) return loaded;
  is_open_ = true;
  return {};
}

base::Status Writer::load(const History& history) {
  position_.history = history.number;
  if (base::Status checked = check_formats(history); !checked) return checked;
  // No file is ever replaced, so the log cannot go on after one that is unreadable.
  const File* const newest = history.logs.empty() ? nullptr : &history.logs.back();
  if (newest != nullptr && (!newest->header.has_source() || (newest->damage && newest->name.kind == FileName::Kind::log))) return {};
  position_.source = history.source;
  for (const File& base : history.bases) {
    if (!base.damage) position_.base = base.header;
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
  const base::LogIndex base_index(position_.base.index());
  if (history.extent_from(base_index).last < position_.last) position_.base_needed_from = base_index.next();
  return newest->name.kind == FileName::Kind::open_log ? continue_log(*newest) : base::Status();
}

base::Status Writer::continue_log(const File& file) {
  base::Result<FileReader> reader = FileReader::open(disk_, file.name);
  if (!reader) return base::fail(reader.error());
  if (base::Status opened = open_log(file.header); !opened) return opened;
  for (Batch batch;;) {
    const base::Result<bool> has_batch = reader->next(batch);
    if (!has_batch) return base::fail(has_batch.error());
    if (!*has_batch) break;
    if (base::Status written = write(batch); !written) return written;
  }
  if (log_->summary.last != position_.last) return base::fail(base::Code::io, "two reads of " + to_text(file.name) + " differ");
  return log_->file.move_to(to_text(file.name));
}

// --- the log ----------------------------------------------------------------------------------------

Header Writer::header_for(base::LogIndex index, base::WallTime now) const {
  Header header;
  *header.mutable_source() = position_.source;
  header.set_history(position_.history);
  header.set_index(index.value());
  header.set_created_at(now.nanoseconds);
  return header;
}

base::Status Writer::open_log(const Header& header) {
  base::Result<FileWriter> file = FileWriter::create(disk_, kNewLogName, header);
  if (!file) return base::fail(file.error());
  const base::LogIndex first(header.index());
  log_ = {std::move(*file), {FileName::Kind::open_log, header.history(), first, {}}, {first.previous(), 0, 0, {}, {}}, std::nullopt};
  return {};
}

base::Status Writer::write(const Batch& batch) {
  log_->summary.add(batch);
  if (!log_->first_entry_at && !batch.entries().empty()) log_->first_entry_at = base::WallTime{batch.received_at()};
  // A member may have applied the amended entry without the amendment, and served it so.
  base::LogIndex index = log_->summary.last;
  for (auto entry = batch.entries().rbegin(); entry != batch.entries().rend(); ++entry, index = index.previous()) {
    if (entry->is_amendment()) position_.base_needed_from = std::max(position_.base_needed_from, index);
  }
  return log_->file.append(batch.SerializeAsString());
}

base::Status Writer::append(Batch batch) {
  ASSERT(is_open_);
  ASSERT(position_.last != base::LogIndex());
  const base::WallTime now{batch.received_at()};
  if (log_ && batch.entries().empty() && !has_passed(std::chrono::seconds(1), position_.last_time, now)) {
    if (batch.sent_at() != 0) unwritten_ = std::move(batch);
    return {};
  }
  const bool is_new_file = !log_;
  base::Status written;
  if (is_new_file) {
    Header header = header_for(position_.last.next(), now);
    header.set_previous_index(last_archived_.value());
    written = open_log(header);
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

// Afterwards no file is open.
base::Status Writer::end_log() {
  unwritten_.reset();
  if (!log_ || log_->first_entry_at) return seal();
  const std::string name = to_text(std::exchange(log_, std::nullopt)->name);
  if (base::Status removed = remove(name); !removed) return removed;
  return disk_.sync_directory("");
}

base::Status Writer::skip_to(base::LogIndex index) {
  ASSERT(is_open_);
  ASSERT(index > position_.last);
  if (base::Status ended = end_log(); !ended) return ended;
  position_.last = position_.base_needed_from = index;
  position_.last_hash = 0;
  return {};
}

base::Status Writer::begin_history(const LogSource& source) {
  ASSERT(is_open_);
  if (base::Status dropped = drop_base(); !dropped) return dropped;
  if (base::Status ended = end_log(); !ended) return ended;
  const std::uint32_t number = position_.history + 1;
  position_ = {};
  position_.history = number;
  position_.source = source;
  last_archived_ = {};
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
  const std::string name = to_text(FileName{FileName::Kind::base, header.history(), base::LogIndex(header.index()), {}});
  // An idle cluster sends the same base again.
  const base::Result<bool> exists = disk_.exists(name);
  if (!exists) return base::fail(exists.error());
  if (base::Status done = *exists ? drop_base() : base_->file.seal({}, name); !done) return done;
  base_.reset();
  if (header.index() >= position_.base.index()) position_.base = header;
  return expire({header.created_at()});
}

base::Status Writer::drop_base() {
  base_.reset();
  return remove(kNewBaseName);
}

// --- expiry -----------------------------------------------------------------------------------------

base::Status Writer::remove(const std::string& name) {
  base::Status removed = disk_.remove(name);
  return !removed && removed.error().code == base::Code::not_found ? base::Status() : removed;
}

// Keeps the newest base that is older than the retention, and all that follows it.
base::Status Writer::expire(base::WallTime now) {
  if (options_.retention == base::Duration()) return {};
  const base::Result<std::vector<History>> histories = read_catalog(disk_);
  if (!histories) return histories.error().code == base::Code::not_found ? base::Status() : base::fail(histories.error());
  const File* const oldest_needed = newest_base_before({now.nanoseconds - options_.retention.count()}, *histories);
  if (oldest_needed == nullptr) return {};
  const FileName& kept = oldest_needed->name;
  // The catalog omits log files that overlap others.
  const base::Result<std::vector<FileName>> names = list_files(disk_);
  if (!names) return base::fail(names.error());
  // The bases go first, so that a crash leaves no base whose log seems to be missing.
  for (const bool are_bases : {true, false}) {
    bool has_removed = false;
    for (const FileName& name : *names) {
      const bool is_older = are_bases ? name.index < kept.index : name.kind == FileName::Kind::log && name.last <= kept.index;
      const bool has_expired = name.history < kept.history || (name.history == kept.history && is_older);
      if (!has_expired || (name.kind == FileName::Kind::base) != are_bases) continue;
      if (base::Status removed = remove(to_text(name)); !removed) return removed;
      has_removed = true;
    }
    if (base::Status synced = has_removed ? disk_.sync_directory("") : base::Status(); !synced) return synced;
  }
  return {};
}

}  // namespace archive
