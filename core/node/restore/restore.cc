#include "core/node/restore/restore.h"

#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/node/group.h"
#include "storage/sqlite/directory.h"
#include "storage/sqlite/snapshot_builder.h"
#include "storage/sqlite/snapshot_format.h"

namespace node::inline lockstep_internal {

namespace {

constexpr base::Term kTerm{1};

std::unexpected<base::Error> interrupted_error() { return base::fail(base::Code::unavailable, "interrupted"); }

// The first pass over the backup. It checks that all rows can be read, and computes the values for a snapshot's header.
class Sum final : public RowConsumer {
 public:
  explicit Sum(RestoreTimeouts* timeouts) : timeouts_(timeouts) {}

  base::Status take(const sqlite::RowView& row) override {
    if (row.value.size() > sqlite::kRowValueBytesMax)
      return base::fail(base::Code::invalid, "the backup has a record that is too large for a store");
    totals.hash.add(hash(row));
    totals.bytes += row.value.size();
    constexpr std::uint64_t kRowsBetweenLooks = 4096;
    return ++totals.count % kRowsBetweenLooks == 0 && timeouts_ != nullptr && timeouts_->is_over() ? interrupted_error() : base::Status();
  }

  RowTotals totals;

 private:
  RestoreTimeouts* const timeouts_;
};

// The second one: what members send each other.
class Pieces final : public RowConsumer {
 public:
  Pieces(sqlite::SnapshotBuilder& builder, std::size_t piece_bytes, std::uint64_t row_count, RestoreTimeouts& patience)
      : builder_(builder), piece_bytes_(piece_bytes), row_count_(row_count), patience_(patience) {}

  void begin(const sqlite::SnapshotHeader& header) { sqlite::append_header(piece_, header); }
  base::Status take(const sqlite::RowView& row) override {
    rows_.add(hash(row));
    ++count_;
    sqlite::append_row(piece_, row);
    return piece_.size() < piece_bytes_ ? base::Status() : flush_rows();
  }
  base::Status end(const RowTotals& expected) {
    if (rows_ != expected.hash || count_ != expected.count) return base::fail(base::Code::damaged, "the backup changed while it was read");
    sqlite::append_end(piece_, count_);
    return flush_rows();
  }

 private:
  base::Status flush_rows() {
    if (patience_.is_over()) return interrupted_error();
    patience_.on_rows(count_, row_count_);
    return builder_.add(std::exchange(piece_, {}));
  }

  sqlite::SnapshotBuilder& builder_;
  const std::size_t piece_bytes_;  // each piece is one transaction
  const std::uint64_t row_count_;  // that there will be
  RestoreTimeouts& patience_;
  std::string piece_;
  base::Hash128 rows_;
  std::uint64_t count_ = 0;
};

std::string megabytes(std::uint64_t bytes) { return std::to_string((bytes >> 20U) + 1) + " MiB"; }

class Restore {
 public:
  Restore(io::Disk& disk, io::Random& random, const RestoreTarget& plan)
      : disk_(disk), random_(random), plan_(plan), last_{kTerm, base::LogIndex(plan.ids.members.size())} {}

  base::Status run(const BackupRows& rows, const RowTotals& totals, RestoreTimeouts& patience) {
    base::Status restored = build(rows, totals, patience);
    if (!restored) clear_away();
    return restored;
  }

 private:
  base::Status build(const BackupRows& rows, const RowTotals& totals, RestoreTimeouts& patience) {
    if (base::Status made = disk_.create_directory(kUnfinishedRestore); !made) return base::fail(made.error());
    if (base::Status synced = disk_.sync_directory(""); !synced) return base::fail(synced.error());
    if (base::Status written = write_store(disk_, random_, rows, totals, plan_.store, last_, patience); !written) return written;
    return make_log();
  }

  base::Status make_log() {
    wal::State initial;
    initial.identity = {plan_.ids.cluster, plan_.ids.self};
    initial.start = {last_, raft::encode(initial_configuration(plan_.ids))};
    initial.hard_state = {kTerm, base::MemberId::none, last_.index};
    initial.store_mark = {kRestoredGeneration, last_.index};
    wal::Options options = plan_.log;
    const std::string name = std::exchange(options.directory, std::string(kUnfinishedLog));
    {
      const base::Result<wal::Recovered> made = wal::recover(disk_, random_, options, initial);
      if (!made) return base::fail(made.error());
      ASSERT(made->was_created);
    }
    if (base::Status named = disk_.rename(kUnfinishedLog, name); !named) return named;
    // A name that moves is durable when both directories are (docs/internals/fault-model.md, "Names").
    base::Status synced = disk_.sync_directory(kUnfinishedRestore);
    if (synced) synced = disk_.sync_directory("");
    if (!synced) {
      static_cast<void>(disk_.rename(name, kUnfinishedLog).has_value());
      return synced;
    }
    // It is no longer needed, and a failure to remove it is harmless.
    static_cast<void>(disk_.remove(kUnfinishedRestore).has_value());
    return {};
  }

  // As far as the disk lets it: what stays is refused by every start.
  void clear_away() {
    static_cast<void>(sqlite::remove_generation(disk_, plan_.store.directory_prefix, kRestoredGeneration).has_value());
    if (const base::Result<std::vector<std::string>> segments = disk_.list(kUnfinishedLog)) {
      for (const std::string& name : *segments) static_cast<void>(disk_.remove(std::string(kUnfinishedLog) + "/" + name).has_value());
    }
    static_cast<void>(disk_.remove(kUnfinishedLog).has_value());
    static_cast<void>(disk_.remove(kUnfinishedRestore).has_value());
  }

  io::Disk& disk_;
  io::Random& random_;
  const RestoreTarget& plan_;
  const base::EntryId last_;  // as etcd has it: one entry for each member
};

}  // namespace

base::Result<RowTotals> check_rows(const BackupRows& rows, RestoreTimeouts* timeouts) {
  Sum sum(timeouts);
  if (base::Status seen = rows(sum); !seen) return base::fail(seen.error());
  return sum.totals;
}

// A store takes a little more than its rows do, and its own log on top of that while it is made.
std::uint64_t bytes_needed(const RowTotals& totals, const sqlite::BackendOptions& store, const wal::Options& log) {
  constexpr std::uint64_t kRowOverheadBytes = 24;
  const std::uint64_t rows = totals.bytes + kRowOverheadBytes * totals.count;
  return rows + rows / 16 + store.wal_bytes_max + 2 * log.segment_bytes;
}

base::Status check_free_bytes(io::Disk& disk, std::uint64_t needed) {
  const base::Result<std::uint64_t> free = disk.free_bytes();
  if (!free) return base::fail(free.error());
  if (*free >= needed) return {};
  return base::fail(base::Code::no_space,
                    "the disk has only " + megabytes(*free) + " free, but the restored member needs " + megabytes(needed));
}

base::Status write_store(io::Disk& disk, io::Random& random, const BackupRows& rows, const RowTotals& totals,
                         const sqlite::BackendOptions& options, base::EntryId last, RestoreTimeouts& timeouts) {
  sqlite::SnapshotBuilder builder(disk, random, options, {kRestoredGeneration, last.index});
  Pieces pieces(builder, options.batch_bytes / 4, totals.count, timeouts);
  pieces.begin({.applied = last, .rows = totals.hash, .state = totals.hash, .allows_volumes = true});
  if (base::Status visited = rows(pieces); !visited) return visited;
  if (base::Status ended = pieces.end(totals); !ended) return ended;
  return builder.finish();
}

base::Status restore_rows(io::Disk& disk, io::Random& random, const BackupRows& rows, const RestoreTarget& target,
                          RestoreTimeouts& timeouts) {
  const base::Result<RowTotals> totals = check_rows(rows, &timeouts);
  if (!totals) return base::fail(totals.error());
  if (base::Status room = check_free_bytes(disk, bytes_needed(*totals, target.store, target.log)); !room) return room;
  return Restore(disk, random, target).run(rows, *totals, timeouts);
}

}  // namespace node
