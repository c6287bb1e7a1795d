// Defines read_stopped_member() (sources.h).
//
// A starting member rewrites parts of its WAL and its store, and then applies the WAL. This reads both as they are. It applies nothing,
// because that would run handlers, which may be of another build or may have crashed the member.
#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include "apps/lib/hosting/directory/markers.h"
#include "apps/lib/hosting/dump/read_only_disk.h"
#include "apps/lib/hosting/dump/sources.h"
#include "core/node/repair/files.h"
#include "core/service/state/tombstones.h"
#include "io/real/random.h"
#include "storage/sqlite/directory.h"
#include "storage/sqlite/row_cursor.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/value_reader.h"
#include "storage/sqlite/vfs.h"
#include "storage/sqlite/writer.h"
#include "storage/wal/judge.h"
#include "storage/wal/replay.h"
#include "storage/wal/wal.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

struct LogSummary {
  base::MemberId member;
  base::StoreMark store;
  base::LogIndex last_command;  // other entries change no row
};

base::Result<LogSummary> read_wal(io::Disk& disk) {
  const std::string directory = wal::Options().directory;
  const base::Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) return base::fail(names.error());
  std::vector<wal::FoundSegment> found;
  for (const std::string& name : *names) {
    const std::optional<wal::FileName> file = wal::parse_file_name(name);
    if (!file || file->kind != wal::FileKind::segment) continue;
    base::Result<wal::SegmentScan> scan = wal::scan_file(disk, directory, *file, wal::Reads::confirmed);
    // Only the IDs and kinds of the entries matter here.
    for (wal::ScannedBatch& batch : scan ? std::span(scan->batches) : std::span<wal::ScannedBatch>()) {
      for (base::Entry& entry : batch.contents.entries) entry.data.reset();
    }
    found.push_back({file->number, std::move(scan)});
  }
  if (found.empty()) return base::fail(base::Code::invalid, "its WAL is empty, so no member has stored data there");
  std::sort(found.begin(), found.end(), [](const wal::FoundSegment& a, const wal::FoundSegment& b) { return a.number < b.number; });
  base::Result<wal::Judged> judged = wal::judge(directory, std::move(found));
  if (!judged) return base::fail(judged.error());
  const base::Result<wal::Replayed> log = wal::replay(std::move(judged->batches));
  if (!log) return base::fail(log.error());
  LogSummary summary{judged->last_header.identity.member, log->store_mark, {}};
  for (const base::Entry& entry : log->entries) {
    if (entry.kind == base::EntryKind::command) summary.last_command = entry.id.index;
  }
  return summary;
}

base::Status read_bucket(sqlite::Connection& connection, sqlite::ValueReader& values, sqlite::Bucket bucket,
                         const std::function<base::Status(const sqlite::RowView&)>& take) {
  base::Result<sqlite::RowCursor> rows = sqlite::RowCursor::open(connection, bucket);
  if (!rows) return base::fail(rows.error());
  for (;;) {
    const base::Result<std::optional<sqlite::RowView>> row = rows->next(values);
    if (!row) return base::fail(row.error());
    if (!*row) return {};
    if (base::Status taken = take(**row); !taken) return taken;
  }
}

base::Result<service::Tombstones> read_tombstones(sqlite::Connection& connection) {
  base::Result<sqlite::RowCursor> rows = sqlite::RowCursor::open(connection, sqlite::Bucket::key);
  if (!rows) return base::fail(rows.error());
  service::Tombstones tombstones;
  for (;;) {
    const base::Result<std::optional<sqlite::RowView>> row = rows->next_head();
    if (!row) return base::fail(row.error());
    if (!*row) return tombstones;
    tombstones.passes(**row);
  }
}

// Returns the store's applied index. As at a start, the rows must match their hash, which finds a page that has missed a write.
base::Result<base::LogIndex> read_store(io::Disk& disk, const base::StoreMark& mark, node::RowConsumer& consumer) {
  constexpr std::uint64_t kStoreCacheBytes = 1U << 20U;
  io::real::RealRandom random;
  sqlite::Store store(disk, random, sqlite::directory_of(sqlite::BackendOptions().directory_prefix, mark.generation), mark.generation);
  const sqlite::Call call(store);
  base::Result<sqlite::Connection> connection =
      sqlite::Connection::open(store, sqlite::kDatabaseFile, sqlite::Access::read, kStoreCacheBytes);
  if (!connection) return base::fail(connection.error());
  const base::Result<std::int64_t> format = connection->integer("PRAGMA user_version");
  if (!format) return base::fail(format.error());
  if (const base::Status known = sqlite::check_format_version(store, *format); !known) return base::fail(known.error());
  base::Result<sqlite::Statement> select = connection->prepare(sqlite::meta_read_sql());
  if (!select) return base::fail(select.error());
  const base::Result<sqlite::Meta> meta = sqlite::read_meta(*select);
  if (!meta) return base::fail(meta.error());
  if (meta->applied.index < mark.applied) return base::fail(base::Code::damaged, store.directory() + " has lost changes that were durable");

  base::Result<service::Tombstones> tombstones = read_tombstones(*connection);
  if (!tombstones) return base::fail(tombstones.error());

  sqlite::ValueReader values(store, sqlite::ReadsIn::job);
  base::Hash128 sum;
  const auto take = [&](const sqlite::RowView& row) {
    sum.add(hash(row));
    return tombstones->passes(row) ? consumer.take(row) : base::Status();
  };
  for (int bucket = 0; bucket < sqlite::kBucketCount; ++bucket) {
    const base::Status read = read_bucket(*connection, values, static_cast<sqlite::Bucket>(bucket), take);
    if (!read) return base::fail(read.error());
  }
  if (sum != meta->rows) return base::fail(base::Code::damaged, "the rows in " + store.directory() + " do not match their hash");
  return meta->applied.index;
}

base::Result<Origin> read_directory(io::Disk& disk, bool allows_stale, node::RowConsumer& consumer) {
  const base::Result<LogSummary> log = read_wal(disk);
  if (!log) return base::fail(log.error());
  const base::Result<base::LogIndex> applied = read_store(disk, log->store, consumer);
  if (!applied) return base::fail(applied.error());
  Origin origin{*applied};
  if (log->last_command > *applied) {
    const std::string lag = "the store ends at index " + base::to_text(*applied) + ", but the WAL has later entries, up to index " +
                            base::to_text(log->last_command) + ", which may have been acknowledged";
    if (!allows_stale) {
      return base::fail(base::Code::invalid,
                        lag + "; start the member and dump it with --endpoints, or omit them with --allow-stale. If its cluster has no " +
                            "quorum, start a copy of the directory with --force-new-cluster, where its work can reach no other system");
    }
    origin.notes.push_back(lag + "; their changes are not in the dump");
  }
  const base::Result<std::vector<node::RepairRecord>> repairs = node::read_repairs(disk);
  if (!repairs) return base::fail(repairs.error());
  if (const node::RepairRecord* const fence = node::find_fence(*repairs, log->member, log->store.generation)) {
    origin.notes.push_back("this member has fenced its store (" + fence->reason + "), so other members may have other rows");
  }
  return origin;
}

}  // namespace

base::Result<Origin> read_stopped_member(const std::string& directory, const service::Schema& schema, bool allows_stale,
                                         node::RowConsumer& consumer) {
  const base::Result<io::real::DataDirectory> locked = io::real::DataDirectory::open_read_only(directory);
  if (!locked && locked.error().code == base::Code::unavailable) {
    return base::fail(base::Code::unavailable, "the member in " + directory + " is running; stop it, or dump it with --endpoints");
  }
  if (!locked) return base::fail(locked.error());
  const std::string name = service_of(directory);
  if (name.empty())
    return base::fail(base::Code::invalid, directory + " is not the data directory of a service; name a member's --data-dir");
  if (const base::Status ours = schema.check_data(directory, name, 0); !ours) return base::fail(ours.error());

  ReadOnlyDisk disk(*locked);
  base::Result<Origin> origin = read_directory(disk, allows_stale, consumer);
  if (origin || origin.error().code != base::Code::damaged) return origin;
  return base::fail(base::Code::damaged, directory + " is damaged, so dump another member or a backup: " + origin.error().detail);
}

}  // namespace hosting::dump
