#include "core/service/backup/backup_file.h"

#include <doctest/doctest.h>
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/base/codec.h"
#include "core/node/backup/sha256.h"
#include "core/node/level_list.h"
#include "core/node/restore/restore.h"
#include "core/node/server/options.h"
#include "core/service/backup/backup.h"
#include "core/service/state/header.h"
#include "core/service/state/tables.h"
#include "core/service/testing/test_backups.h"
#include "core/service/testing/test_script.h"
#include "storage/sqlite/snapshot_format.h"

namespace service::testing {
namespace {

// A backup with two rows. A test changes its parts, and bytes() computes matching checksums.
struct MadeBackup {
  std::uint32_t version = kBackupVersion;
  std::optional<Header> header = Header{"jobs.Queue", 3, 10, 9, 0, {}, {}};
  std::vector<sqlite::Row> rows = {{sqlite::Bucket::key, 1, 0, 0, "\1t\1kfirst"}, {sqlite::Bucket::key, 9, 0, 0, "\1t\1lsecond"}};
  std::function<void(std::string&)> change_snapshot = [](std::string& /*snapshot*/) {};

  std::string bytes() const {
    std::vector<sqlite::Row> all = rows;
    if (header) all.push_back({Header::kBucket, Header::kRow, 0, 0, encode(*header)});
    sqlite::SnapshotHeader sums;
    for (const sqlite::Row& row : all) sums.rows.add(hash(row));
    std::string snapshot;
    sqlite::append_header(snapshot, sums);
    for (const sqlite::Row& row : all) sqlite::append_row(snapshot, row.view());
    sqlite::append_end(snapshot, all.size());
    change_snapshot(snapshot);
    std::string file(kBackupMagic);
    base::ByteWriter writer(file);
    writer.u32(version);
    writer.u64(snapshot.size());
    file += snapshot;
    file.append(node::kChecksumAlignment - 1 - (file.size() - 1) % node::kChecksumAlignment, '\0');
    node::Sha256 sum;
    sum.add(file);
    return file + sum.value();
  }
};

std::string made_with(const std::function<void(MadeBackup&)>& change) {
  MadeBackup backup;
  change(backup);
  return backup.bytes();
}

std::string with_replaced(std::string bytes, std::string_view from, std::string_view to) {
  return bytes.replace(bytes.find(from), from.size(), to);
}

// The error, or an empty string.
std::string why_rejected(const std::string& bytes, bool skips_checksum = false) {
  base::MemorySource source(bytes);
  const base::Result<BackupFile> file = BackupFile::open(source, skips_checksum);
  return file ? "" : file.error().detail;
}

// Its bytes can change, and it records the largest read.
struct WatchedSource final : base::Source {
  explicit WatchedSource(std::string file) : bytes(std::move(file)) {}
  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    largest_read = std::max(largest_read, into.size());
    return base::MemorySource(bytes.substr(offset, into.size())).read(0, into);
  }
  base::Result<std::uint64_t> size() override { return bytes.size(); }

  std::string bytes;
  std::size_t largest_read = 0;
};

TEST_CASE("a restore begins at the backup's feature level, or at the lowest whose release can have written an older backup") {
  const auto level_with = [](std::uint32_t stored, std::string_view table) {
    const std::string bytes = made_with([&](MadeBackup& backup) {
      backup.header->level = stored;
      backup.rows.back().value = encode_row({table, "key", {}});
    });
    base::MemorySource source(bytes);
    const base::Result<BackupFile> file = BackupFile::open(source);
    return file ? node::to_number(file->summary().level) : 0;
  };
  CHECK_EQ(level_with(20, "t"), 20);
  CHECK_EQ(level_with(0, "t"), 10);
  CHECK_EQ(level_with(0, "$crashes"), 15);
  CHECK_EQ(level_with(0, "$schema"), 19);
  CHECK_EQ(level_with(node::to_number(node::kNewestLevel) + 1, "t"), 0);
  CHECK_EQ(level_with(3, "t"), 0);
}

TEST_CASE("a restored cluster limits the memory for keys as its original does") {
  ScriptCluster cluster(1);
  cluster[0].options.config.memory_limit_bytes = 12U << 20U;
  cluster.start();
  const auto put = [&cluster](int number) { return cluster.write(0, "put " + std::to_string(number) + std::string(200'000, 'k') + " 1"); };
  int count = 0;
  while (put(count).empty()) REQUIRE(++count < 50);

  restore_member(cluster[0], save_backup(cluster, 0));
  cluster.start();
  CHECK((put(count) + put(count + 1)).starts_with("RESOURCE_EXHAUSTED"));
}

TEST_CASE("a backup's summary names its service") {
  base::MemorySource source(MadeBackup().bytes());
  const base::Result<BackupFile> file = BackupFile::open(source);
  REQUIRE(file.has_value());
  CHECK_EQ(file->summary().service, "jobs.Queue");
  CHECK_EQ(file->summary().version, 3);
  CHECK_EQ(file->summary().row_count, 2);
  CHECK_EQ(file->summary().file_bytes, 544);
}

TEST_CASE("a damaged backup gets an error that names the cause") {
  const std::string good = MadeBackup().bytes();
  std::string utf16 = "\xFF\xFE";
  for (const char byte : good) utf16 += {byte, '\0'};
  const auto later_header = [](MadeBackup& b) {
    b.rows.push_back({Header::kBucket, Header::kRow, 0, 0, "\4" + encode(*b.header).substr(1)});
    b.header.reset();
  };
  const std::pair<std::string, std::string_view> cases[] = {
      {good.substr(0, 10), "is truncated after 10 bytes"},
      {good.substr(0, 30), "is truncated after 30 bytes"},
      {good.substr(0, 100), "is truncated: it has 100 bytes instead of 544"},
      {good.substr(0, 512), "is truncated: it has 512 bytes instead of 544"},
      {good + "\n", "has grown since it was saved: it has 545 bytes instead of 544"},
      {with_replaced(good, "first", "First"), "the file is corrupt"},
      {with_replaced(good, "\n", "\r\n"), "converted as if it were text"},
      {"\xEF\xBB\xBF" + good, "converted as if it were text"},
      {utf16, "converted as if it were text"},
      {good.substr(0, 28) + std::string(8, '\xff') + good.substr(36), "states an impossible size"},
      {made_with([](MadeBackup& b) { b.version = 3; }), "has format version 3, but this release reads only up to version 2"},
      {made_with([](MadeBackup& b) { b.change_snapshot = [](std::string& s) { s[4] = 3; }; }), "snapshot has format version 3"},
      {made_with([](MadeBackup& b) { b.change_snapshot = [](std::string& s) { s.clear(); }; }), "ends before its last row"},
      {made_with([](MadeBackup& b) { b.change_snapshot = [](std::string& s) { s.pop_back(); }; }), "ends before its last row"},
      {made_with([](MadeBackup& b) { b.change_snapshot = [](std::string& s) { s += 'x'; }; }), "has trailing data"},
      {made_with([](MadeBackup& b) { b.change_snapshot = [](std::string& s) { s[s.find("first")] = 'F'; }; }), "do not match their hash"},
      {made_with([](MadeBackup& b) { b.rows[1].id = 1; }), "not in order"},
      {made_with([](MadeBackup& b) { b.rows[0].id = 0; }), "a row that belongs to no table"},
      {made_with([](MadeBackup& b) { b.rows[0].main = 7; }), "a row that belongs to no table"},
      {made_with([](MadeBackup& b) { b.rows[0].value = "\x7ft"; }), "a row that belongs to no table"},
      {made_with([](MadeBackup& b) { b.rows[1].bucket = sqlite::Bucket::members; }), "a row that belongs to no table"},
      {made_with(later_header), "a header row that is damaged or of a later format"},
      {made_with([](MadeBackup& b) { b.header.reset(); }), "has no header row"},
      {made_with([](MadeBackup& b) { b.header = Header(); }), "names no service"},
      {made_with([](MadeBackup& b) { b.header->name = "../x"; }), "an invalid service name"},
      {made_with([](MadeBackup& b) { b.header->name = "a\"b"; }), "an invalid service name"},
      {made_with([](MadeBackup& b) { b.header->next_row = 9; }), "an impossible counter"},
      {made_with([](MadeBackup& b) { b.header->next_row = UINT64_MAX; }), "an impossible counter"},
      {made_with([](MadeBackup& b) { b.header->version = UINT64_MAX; }), "an impossible counter"},
      {made_with([](MadeBackup& b) { b.header->now -= 1s; }), "an impossible counter"},
  };
  for (const auto& one : cases) {
    const std::string error = why_rejected(one.first);
    CAPTURE(one.second);
    CAPTURE(error);
    CHECK_NE(error.find(one.second), std::string::npos);
    base::MemorySource source(one.first);
    CHECK(looks_like_backup(source));
  }
}

TEST_CASE("other files do not look like a service's backup") {
  for (const std::string& bytes : {std::string(), std::string(4096, '\0'), std::string("LockWAL"), "\x1f\x8b" + MadeBackup().bytes()}) {
    base::MemorySource source(bytes);
    CHECK_FALSE(looks_like_backup(source));
    CHECK_NE(why_rejected(bytes), "");
  }
}

TEST_CASE("every changed byte of a backup is found, and in its rows even without the SHA-256") {
  std::size_t rows_end = 0;
  const std::string good =
      made_with([&](MadeBackup& b) { b.change_snapshot = [&](std::string& s) { rows_end = kBackupMagic.size() + 12 + s.size(); }; });
  CHECK_EQ(why_rejected(good.substr(0, rows_end), true), "");
  for (std::size_t at = 0; at < good.size(); ++at) {
    CAPTURE(at);
    std::string changed = good;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    CHECK_NE(why_rejected(changed), "");
    CHECK_EQ(why_rejected(changed, true).empty(), at >= rows_end);
  }
}

TEST_CASE("a backup is read in pieces, and one that changes during a restore leaves nothing behind") {
  WatchedSource source(made_with([](MadeBackup& b) { b.rows[0].value.append(3U << 20U, 'x'), b.rows[1].value.append(3U << 20U, 'y'); }));
  const base::Result<BackupFile> file = BackupFile::open(source);
  REQUIRE(file.has_value());
  ScriptCluster cluster(1);
  RestoreProgress progress;
  progress.on_piece = [&source] { source.bytes[5U << 20U] = 'z'; };
  const base::Status restored = restore_backup(cluster[0], *file, progress);
  REQUIRE_FALSE(restored.has_value());
  CHECK_NE(restored.error().detail.find("do not match their hash"), std::string::npos);
  CHECK(cluster[0].machine.world().disk.list("").value().empty());
  CHECK_LE(source.largest_read, 1U << 20U);
}

TEST_CASE("a cluster that is restored from a backup has its rows, sessions and timers") {
  ScriptCluster old(3);
  old.start();
  const std::string session = old.open_session(0);
  const std::string large(300'000, 'x');  // the backup takes many messages
  old.write(0, "put a 1 put b 2 put c 3 put large " + large);
  old.write(0, "put a 4 erase b timer t 20000");
  CHECK_EQ(old.write(0, "add", in_session(session, 1)), "1");
  old.sim.run_for(10s);
  const std::int64_t saved_at = std::stoll(old.write(1, "now"));
  base::MemorySource source(save_backup(old, 1));
  const base::Result<BackupFile> file = BackupFile::open(source);
  REQUIRE_MESSAGE(file.has_value(), file.error().detail);
  CHECK_EQ(file->summary().service, "script.Script");

  ScriptCluster restored(2);
  for (std::size_t member = 0; member < 2; ++member) {
    REQUIRE(restore_backup(restored[member], *file).has_value());
    restored.sim.run_for(10s);  // the simulated disk takes its time after the calls have returned
    static_cast<void>(restored[member].machine.crash(io::sim::CrashKind::power_loss));
  }
  restored.start();
  CHECK_NE(restored.status(0).header().cluster_id(), old.status(0).header().cluster_id());
  for (std::size_t member = 0; member < 2; ++member) CHECK(restored.read(member) == "a=4 c=3 large=" + large + " ");
  CHECK_GE(std::stoll(restored.write(0, "now")), saved_at);
  CHECK_EQ(restored.write(1, "add", in_session(session, 1)), "1");  // a retry gets the first response
  CHECK_EQ(restored.write(1, "add", in_session(session, 2)), "2");
  release_work(restored);
  restored.sim.run_for(5s);
  CHECK_EQ(restored.read(0, "t"), "");
  restored.sim.run_for(6s);
  CHECK_EQ(restored.read(0, "t"), "!");
  CHECK(restored.status(0).errors().empty());
}

}  // namespace
}  // namespace service::testing
