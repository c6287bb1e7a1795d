#include "core/etcd/import/wal_reader.h"

#include <doctest/doctest.h>

#include <string>

#include "core/etcd/import/test_files.h"

namespace etcd {
namespace {

using testing::entry_id;
using testing::TestWal;

constexpr wal::Identity kWalIdentity{base::ClusterId(7), base::MemberId(8)};
const std::string kPreallocated(2048, '\0');

// `last: entries`, or the error.
std::string read_files(const TestWal& wal, base::EntryId start = {}, std::uint64_t applied = 0) {
  EtcdWalReader reader(start, base::LogIndex(applied));
  for (const TestWal::File& file : wal.files) {
    const bool is_last = &file == &wal.files.back();
    if (base::Status added = reader.add_file(file.bytes + (is_last ? kPreallocated : ""), is_last); !added) return added.error().detail;
  }
  std::string text = base::to_text(reader.log().last) + ":";
  for (const EtcdEntry& entry : reader.log().entries) text += " " + entry.data.substr(0, 1);
  return text;
}

TEST_CASE("an entry of etcd's WAL replaces the entries from its index on") {
  TestWal wal(kWalIdentity);
  wal.entry({entry_id(1, 1), true, "a"}).entry({entry_id(1, 2), false, "b"}).entry({entry_id(1, 3), false, "c"});
  wal.entry({entry_id(1, 4), false, "d"}).cut().entry({entry_id(2, 3), false, "e"});
  CHECK_EQ(read_files(wal), "2/3: a b e");
  CHECK_EQ(read_files(wal, {}, 2), "2/3: a e");  // member changes are kept even if the database has them
  CHECK_EQ(read_files(wal, entry_id(1, 2)), "2/3: e");
}

TEST_CASE("a leader's snapshot replaces the entries of an earlier term") {
  TestWal wal(kWalIdentity);
  for (std::uint64_t index = 1; index <= 5; ++index) wal.entry({entry_id(1, index), false, "old"});
  wal.snapshot(entry_id(2, 3));
  CHECK_EQ(read_files(wal, entry_id(2, 3)), "2/3:");
}

TEST_CASE("a gap, a missing file and another member's file are errors") {
  TestWal wal(kWalIdentity);
  wal.entry({entry_id(1, 1), false, "a"}).cut().state(1, 1).cut();
  SUBCASE("gap") {
    CHECK(read_files(wal.entry({entry_id(1, 3), false, "c"})).ends_with("has log index 3, but the log before it ends at 1"));
  }
  SUBCASE("missing file") {
    wal.files.erase(wal.files.begin() + 1);
    CHECK_EQ(read_files(wal), "the record at offset 0 is corrupt");
  }
  SUBCASE("another member") { CHECK(read_files(wal.record(1, "\x08\x09\x10\x07")).ends_with("belongs to another member")); }
}

TEST_CASE("only the last file may end in a torn record, and nothing may follow it") {
  TestWal wal(kWalIdentity);
  wal.entry({entry_id(1, 1), false, "a"}).entry({entry_id(1, 2), false, std::string(2000, 'b')});
  std::string& bytes = wal.files[0].bytes;
  SUBCASE("torn") {
    bytes.resize(1024);
    CHECK_EQ(read_files(wal), "1/1: a");
    CHECK(read_files(wal.cut()).ends_with("is corrupt"));
  }
  SUBCASE("a sector in the middle is lost") {
    bytes.replace(512, 512, 512, '\0');
    CHECK(read_files(wal).ends_with("is corrupt"));
  }
}

TEST_CASE("no flipped bit of etcd's WAL silently changes the log") {
  TestWal wal(kWalIdentity);
  wal.entry({entry_id(2, 1), false, "a"}).state(2, 1).entry({entry_id(2, 2), false, std::string(300, 'b')}).cut();
  wal.entry({entry_id(3, 3), false, ""})
      .entry({entry_id(3, 4), false, std::string(600, 'd')})
      .state(3, 3)
      .entry({entry_id(3, 5), false, "e"});
  const std::string expected = read_files(wal);
  REQUIRE_EQ(expected, "3/5: a b  d e");
  for (TestWal::File& file : wal.files) {
    for (std::size_t bit = 0; bit < 8 * file.bytes.size(); ++bit) {
      const auto flip = [&] { file.bytes[bit / 8] = static_cast<char>(file.bytes[bit / 8] ^ (1 << bit % 8)); };
      flip();
      const std::string result = read_files(wal);
      if (result != expected && !result.starts_with("the record at") && !result.starts_with("it has no"))
        FAIL_CHECK(file.name << ", bit " << bit << ": " << result);
      flip();
    }
  }
}

}  // namespace
}  // namespace etcd
