#include "core/etcd/restore/file_hash.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "core/etcd/restore/test_backup.h"

namespace etcd {
namespace {

using testing::revision_key;

// The keys of docs/etcd/vectors/small.snapshot.db, whose hashes etcd gave (hashes.json there).
testing::TestBackup small_backup() {
  testing::TestBackup backup;
  auto& keys = backup.file["key"];
  keys[revision_key(3)] = mvcc::encode({"a", 2, 3, 2, "2", 0});
  keys[revision_key(4)] = mvcc::encode({"b/one", 4, 4, 1, "x", 0});
  keys[revision_key(5)] = mvcc::encode({"b/two", 5, 5, 1, "y", 0});
  keys[revision_key(6, 0, true)] = mvcc::encode({.key = "b/one"});
  keys[revision_key(7)] = mvcc::encode({"leased", 7, 7, 1, "z", 0x18eaa29091b7210a});
  keys[revision_key(8)] = mvcc::encode({"t1", 8, 8, 1, "v1", 0});
  keys[revision_key(8, 1)] = mvcc::encode({"t2", 8, 8, 1, "v2", 0});
  keys[revision_key(9)] = mvcc::encode({"after1", 9, 9, 1, "ok", 0});
  keys[revision_key(10)] = mvcc::encode({"after2", 10, 10, 1, "ok", 0});
  keys[revision_key(11)] = mvcc::encode({"after3", 11, 11, 1, "ok", 0});
  backup.compact(5);
  return backup;
}

}  // namespace

TEST_SUITE("hashes of a backup") {
  TEST_CASE("are those that etcd computes") {
    bbolt::MemorySource source(small_backup().file.bytes());
    const base::Result<BackupFile> file = BackupFile::open(source);
    REQUIRE(file.has_value());
    struct Case {
      std::int64_t revision;
      std::uint32_t hash;
    };
    constexpr Case cases[] = {{5, 1434877006}, {6, 1811372363},  {7, 878945178},   {8, 2627181211},
                              {9, 972574661},  {10, 1714148372}, {11, 3842061107}, {0, 3842061107}};
    for (const Case& one : cases) {
      CAPTURE(one.revision);
      const base::Result<FileHash> hash = hash_kv_of(*file, one.revision);
      REQUIRE(hash.has_value());
      CHECK(hash->hash == one.hash);
      CHECK(hash->revision == (one.revision == 0 ? 11 : one.revision));
      CHECK(hash->compacted == 5);
    }
    CHECK(hash_kv_of(*file, 4).error().detail == "mvcc: required revision has been compacted");
    CHECK(hash_kv_of(*file, 12).error().detail == "mvcc: required revision is a future revision");
    const base::Result<FileStatus> status = status_of(*file);
    REQUIRE(status.has_value());
    CHECK(status->revision == 11);
    CHECK(status->key_count == 8);
    CHECK(status->version == "3.7.0");
  }

  TEST_CASE("are the same before and after what was compacted is gone, though no key may be left") {
    const auto hash = [](bool is_gone) {
      testing::TestBackup backup;
      auto& keys = backup.file["key"];
      if (!is_gone) keys[revision_key(2)] = mvcc::encode({"a", 2, 2, 1, "1", 0});
      keys[revision_key(3)] = mvcc::encode({"a", 2, 3, 2, "2", 0});
      keys[revision_key(4, 0, true)] = mvcc::encode({.key = "a"});
      backup.compact(3);
      bbolt::MemorySource source(backup.file.bytes());
      return hash_kv_of(*BackupFile::open(source), 0)->hash;
    };
    CHECK(hash(false) == hash(true));
  }

  TEST_CASE("omit the empty record of a revision bump, as a restore does") {
    testing::TestBackup backup = small_backup();
    backup.compact(1011);
    bbolt::MemorySource without(backup.file.bytes());
    backup.file["key"][revision_key(1011)] = "";
    bbolt::MemorySource with(backup.file.bytes());
    const FileHash plain = *hash_kv_of(*BackupFile::open(without), 0);
    const FileHash bumped = *hash_kv_of(*BackupFile::open(with), 0);
    CHECK(bumped.hash == plain.hash);
    CHECK(bumped.etcd_hash.has_value());
    CHECK_FALSE(plain.etcd_hash.has_value());
  }

  TEST_CASE("of a file with a damaged page are none") {
    constexpr std::size_t kPageBytes = 4096;
    const std::string whole = small_backup().file.bytes();
    int refused = 0;
    for (std::size_t page = 2; page * kPageBytes < whole.size(); ++page) {
      CAPTURE(page);
      std::string damaged = whole;
      damaged.replace(page * kPageBytes, 100, 100, '\xff');
      bbolt::MemorySource source(std::move(damaged));
      const base::Result<BackupFile> file = BackupFile::open(source);
      refused += !file || !status_of(*file) ? 1 : 0;
    }
    CHECK_GE(refused, 3);
  }

  TEST_CASE("of a backup without keys") {
    bbolt::MemorySource source(testing::TestBackup().file.bytes());
    const base::Result<BackupFile> file = BackupFile::open(source);
    REQUIRE(file.has_value());
    CHECK(hash_kv_of(*file, 0)->revision == 1);
    CHECK(hash_kv_of(*file, 0)->compacted == -1);
    CHECK(status_of(*file)->revision == 0);
    CHECK(status_of(*file)->key_count == 0);
  }
}

}  // namespace etcd
