// etcd's WAL and snapshot files: whatever they hold is refused or read, and what is read is a log that our commands can replay.
//
// The input is a file itself, or a program that writes records with valid checksums and then corrupts some bytes.
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/assert.h"
#include "core/etcd/import/commands.h"
#include "core/etcd/import/etcd_members.h"
#include "core/etcd/import/test_files.h"
#include "core/etcd/import/wal_reader.h"
#include "core/etcd/restore/test_backup.h"
#include "core/replica/command.h"
#include "property_tests/fuzz/input.h"

namespace {

using etcd::testing::entry_id;
using etcd::testing::TestWal;

struct FixedRandom final : io::Random {
  std::uint64_t draw(std::string_view /*purpose*/, std::initializer_list<std::uint64_t> /*identity*/) override { return 1; }
};

std::vector<TestWal::File> write_files(fuzz::Input& in) {
  TestWal wal({base::ClusterId(1), base::MemberId(2)});
  std::uint64_t term = 1;
  std::uint64_t index = 0;
  for (std::uint64_t left = in.below(32); left > 0; --left) {
    const std::uint64_t kind = in.below(16);
    if (kind == 0) wal.cut();
    if (kind == 1) wal.state(term, in.number());
    if (kind == 2) wal.snapshot(entry_id(term, index));
    if (kind == 3) term = in.number();
    if (kind == 4) index = in.number();
    if (kind == 5) {
      const std::int64_t type = in.byte();
      wal.record(type, std::string(in.bytes()));
    }
    if (kind > 5) wal.entry({entry_id(term, ++index), kind == 6, std::string(in.bytes())});
  }
  for (std::uint64_t left = in.below(3); left > 0; --left) {
    std::string& bytes = wal.files[in.below(wal.files.size())].bytes;
    const std::uint64_t at = in.below(bytes.size());
    if (in.below(2) == 0) bytes[at] = static_cast<char>(in.byte());
    else bytes.replace(at, std::string::npos, 1024, '\0');
  }
  return wal.files;
}

void replay(const std::vector<etcd::EtcdEntry>& entries) {
  etcd::EtcdMembers members;
  std::vector<etcd::EtcdEntry> requests;
  for (const etcd::EtcdEntry& entry : entries) {
    if (entry.is_member_change) static_cast<void>(etcd::apply_member_change(entry.data, {}, members).has_value());
    else requests.push_back(entry);
  }
  for (const auto& member : members.current) ASSERT(!member.second.peer_urls.empty() && !members.removed.contains(member.first));
  base::MemorySource source(etcd::testing::TestBackup().file.bytes());
  etcd::ServerConfig config;
  config.auth.bcrypt_cost = 4;
  FixedRandom random;
  const auto records = etcd::translate_entries(requests, *etcd::BackupFile::open(source), config, random);
  for (const std::string& record : records.value_or(std::vector<std::string>())) ASSERT(replica::decode_command(record).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  const std::uint64_t kind = in.below(4);
  if (kind == 0) {
    lockstep::etcd_files::SnapshotFile file;
    file.set_data(std::string(in.rest()));
    base::Crc32c crc;
    crc.add(file.data());
    file.set_crc(crc.value());
    static_cast<void>(etcd::parse_etcd_snapshot(file.SerializeAsString()).has_value());
    return 0;
  }
  const base::EntryId start{base::Term(in.below(4)), base::LogIndex(in.below(4))};
  etcd::EtcdWalReader reader(start, start.index);
  std::vector<TestWal::File> files;
  if (kind == 1) {
    files.push_back({"", std::string(in.rest())});
  } else {
    files = write_files(in);
  }
  for (const TestWal::File& file : files) {
    if (!reader.add_file(file.bytes, &file == &files.back())) return 0;
  }
  base::LogIndex index = start.index;
  for (const etcd::EtcdEntry& entry : reader.log().entries) {
    index = index.next();
    ASSERT(entry.id.index == index);
  }
  ASSERT(reader.log().last.index == index);
  replay(reader.log().entries);
  return 0;
}
