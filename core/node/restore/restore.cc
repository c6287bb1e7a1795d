#include "core/node/restore/restore.h"

#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/node/group.h"
#include "storage/sqlite/snapshot_builder.h"
#include "storage/sqlite/snapshot_format.h"

namespace node {

namespace {

constexpr base::StoreGeneration kGeneration{1};
constexpr base::Term kTerm{1};
constexpr std::size_t kTransactionBytes = 1U << 20U;

tl::unexpected<base::Error> impatient() { return base::fail(base::Code::unavailable, "interrupted"); }

// The first look at the backup: whether all of it can be read, and what stands at the head of a snapshot.
class Sum final : public RowConsumer {
 public:
  explicit Sum(RestoreTimeouts& patience) : patience_(patience) {}

  base::Status take(const sqlite::RowView& row) override {
    if (row.value.size() > sqlite::kRowValueBytesMax)
      return base::fail(base::Code::invalid, "the backup has a record that is too large for a store");
    rows.add(hash(row));
    bytes += row.value.size();
    constexpr std::uint64_t kRowsBetweenLooks = 4096;
    return ++count % kRowsBetweenLooks == 0 && patience_.is_over() ? impatient() : base::Status();
  }

  base::Hash128 rows;
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;

 private:
  RestoreTimeouts& patience_;
};

// The second one: what members send each other.
class Pieces final : public RowConsumer {
 public:
  Pieces(sqlite::SnapshotBuilder& builder, std::uint64_t row_count, RestoreTimeouts& patience)
      : builder_(builder), row_count_(row_count), patience_(patience) {}

  void begin(const sqlite::SnapshotHeader& header) { sqlite::append_header(piece_, header); }
  base::Status take(const sqlite::RowView& row) override {
    rows_.add(hash(row));
    ++count_;
    sqlite::append_row(piece_, row);
    return piece_.size() < kTransactionBytes ? base::Status() : pass_on();
  }
  base::Status end(const Sum& expected) {
    if (rows_ != expected.rows || count_ != expected.count) return base::fail(base::Code::damaged, "the backup changed while it was read");
    sqlite::append_end(piece_, count_);
    return pass_on();
  }

 private:
  base::Status pass_on() {
    if (patience_.is_over()) return impatient();
    patience_.on_rows(count_, row_count_);
    return builder_.add(std::exchange(piece_, {}));
  }

  sqlite::SnapshotBuilder& builder_;
  const std::uint64_t row_count_;  // that there will be
  RestoreTimeouts& patience_;
  std::string piece_;
  base::Hash128 rows_;
  std::uint64_t count_ = 0;
};

std::string megabytes(std::uint64_t bytes) { return std::to_string((bytes >> 20U) + 1) + " MiB"; }

// A store takes a little more than its rows do, and its own log on top of that while it is made.
base::Status check_room(io::Disk& disk, const Sum& sum, const RestoreTarget& plan) {
  constexpr std::uint64_t kRowOverheadBytes = 24;
  const std::uint64_t rows = sum.bytes + kRowOverheadBytes * sum.count;
  const std::uint64_t wanted = rows + rows / 16 + plan.store.wal_bytes_max + 2 * plan.log.segment_bytes;
  const base::Result<std::uint64_t> free = disk.free_bytes();
  if (!free) return base::fail(free.error());
  if (*free >= wanted) return {};
  return base::fail(base::Code::no_space,
                    "the disk has only " + megabytes(*free) + " free, but the restored member needs " + megabytes(wanted));
}

class Restore {
 public:
  Restore(io::Disk& disk, io::Random& random, const RestoreTarget& plan)
      : disk_(disk),
        random_(random),
        plan_(plan),
        last_{kTerm, base::LogIndex(plan.ids.members.size())},
        builder_(disk, random, plan.store, {kGeneration, last_.index}) {}

  base::Status run(const BackupRows& rows, const Sum& sum, RestoreTimeouts& patience) {
    base::Status restored = build(rows, sum, patience);
    if (!restored) clear_away();
    return restored;
  }

 private:
  base::Status build(const BackupRows& rows, const Sum& sum, RestoreTimeouts& patience) {
    if (base::Status made = disk_.create_directory(kUnfinishedRestore); !made) return base::fail(made.error());
    if (base::Status synced = disk_.sync_directory(""); !synced) return base::fail(synced.error());
    Pieces pieces(builder_, sum.count, patience);
    pieces.begin({last_, sum.rows, sum.rows});
    if (base::Status visited = rows(pieces); !visited) return visited;
    if (base::Status ended = pieces.end(sum); !ended) return base::fail(ended.error());
    if (base::Status finished = builder_.finish(); !finished) return base::fail(finished.error());
    return make_log();
  }

  base::Status make_log() {
    wal::State initial;
    initial.identity = {plan_.ids.cluster, plan_.ids.self};
    initial.start = {last_, raft::encode(initial_configuration(plan_.ids))};
    initial.hard_state = {kTerm, base::MemberId::none, last_.index};
    initial.store_mark = {kGeneration, last_.index};
    wal::Options options = plan_.log;
    const std::string name = std::exchange(options.directory, std::string(kUnfinishedLog));
    {
      const base::Result<wal::Recovered> made = wal::recover(disk_, random_, options, initial);
      if (!made) return base::fail(made.error());
      ASSERT(made->was_created);
    }
    if (base::Status named = disk_.rename(kUnfinishedLog, name); !named) return named;
    // A name that moves is durable when both directories are (docs/fault-model.md, "Names").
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
    static_cast<void>(builder_.remove().has_value());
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
  sqlite::SnapshotBuilder builder_;
};

}  // namespace

base::Status check_rows(const BackupRows& rows) {
  struct Endless final : RestoreTimeouts {
    bool is_over() override { return false; }
  } endless;
  Sum sum(endless);
  return rows(sum);
}

base::Status restore_rows(io::Disk& disk, io::Random& random, const BackupRows& rows, const RestoreTarget& target,
                          RestoreTimeouts& timeouts) {
  Sum sum(timeouts);
  if (base::Status seen = rows(sum); !seen) return seen;
  if (base::Status room = check_room(disk, sum, target); !room) return room;
  return Restore(disk, random, target).run(rows, sum, timeouts);
}

}  // namespace node
