// A backup of etcd or of a service: whatever a file holds, it is read or refused, in time and memory that its size allows.
//
// The input is the file itself, or a program that makes one and damages it: checksums of metas fit then, or nothing behind them would be reached.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/assert.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/file_hash.h"
#include "core/etcd/restore/rows.h"
#include "core/service/backup/backup_file.h"
#include "property_tests/fuzz/input.h"
#include "storage/bbolt/reader.h"
#include "storage/bbolt/test_file.h"

namespace {

constexpr std::string_view kBuckets[] = {"key", "lease", "auth", "authRoles", "authUsers", "alarm", "cluster", "meta", "members", "a"};

std::string made_file(fuzz::Input& in) {
  bbolt::testing::Shape shape;
  shape.page_bytes = 512;
  shape.records_max = 1 + in.below(5);
  shape.children_max = 2 + in.below(3);
  shape.is_inline = in.below(2) == 1;
  shape.has_freelist = in.below(2) == 1;
  bbolt::testing::TestFile file(shape);
  file["key"];
  for (std::uint64_t count = in.below(24); count > 0; --count) {
    const std::string bucket(kBuckets[in.below(std::size(kBuckets))]);
    std::string key(in.bytes().substr(0, 100));
    if (bucket == "key" && in.below(8) != 7) {  // mostly a revision
      const char main = static_cast<char>(in.byte());
      const char sub = static_cast<char>(in.byte());
      key = std::string(7, '\0') + main + "_" + std::string(7, '\0') + sub;
      if (in.below(4) == 3) key += 't';
    }
    const std::string_view value = in.bytes();
    if (!key.empty()) file[bucket][key] = value;
  }
  std::string bytes = file.bytes();
  // Behind the metas.
  for (std::uint64_t count = in.below(4); count > 0; --count) {
    char& byte = bytes[1024 + in.below(bytes.size() - 1024)];
    byte = static_cast<char>(byte ^ static_cast<char>(in.byte()));
  }
  if (in.below(16) == 15) bytes.resize(in.below(bytes.size()));
  return bytes;
}

// No more comes out than the file has.
void read_all(bbolt::Source& source, std::uint64_t file_bytes) {
  const base::Result<bbolt::Reader> reader = bbolt::Reader::open(source);
  if (!reader) return;
  std::uint64_t bytes = 0;
  bbolt::PageSet reached = reader->no_pages();
  bbolt::Cursor buckets = reader->buckets();
  for (;;) {
    const base::Result<std::optional<bbolt::Element>> bucket = buckets.next();
    if (!bucket || !*bucket) return;
    if (!(*bucket)->is_bucket) continue;
    base::Result<bbolt::Cursor> records = reader->records(**bucket, &reached);
    while (records) {
      const base::Result<std::optional<bbolt::Element>> record = records->next();
      if (!record || !*record) break;
      bytes += (*record)->key.size() + (*record)->value.size();
      ASSERT(bytes <= 2 * file_bytes);  // an inline bucket stands in the root tree, too
    }
  }
}

struct Rows final : node::RowConsumer {
  base::Status take(const sqlite::RowView& row) override {
    const bool is_in_order = row.bucket != last.bucket ? row.bucket > last.bucket : row.id > last.id || count == 0;
    ASSERT(is_in_order);
    last = row;
    last.value = {};
    ++count;
    return {};
  }
  sqlite::RowView last;
  std::uint64_t count = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  const std::string bytes = in.below(4) == 0 ? std::string(in.rest()) : made_file(in);
  bbolt::MemorySource source(bytes);
  if (service::looks_like_backup(source)) {
    // Without the SHA-256, or nothing behind it would be reached.
    const base::Result<service::BackupFile> backup = service::BackupFile::open(source, true);
    Rows rows;
    ASSERT(backup ? backup->visit(rows).has_value() : !backup.error().detail.empty());
  }
  read_all(source, bytes.size());
  const base::Result<etcd::BackupFile> file = etcd::BackupFile::open(source);
  if (!file) {
    ASSERT(!file.error().detail.empty());
    return 0;
  }
  static_cast<void>(etcd::status_of(*file).has_value());
  static_cast<void>(etcd::hash_kv_of(*file, 0).has_value());
  static_cast<void>(etcd::hash_kv_of(*file, 3).has_value());
  Rows rows;
  const base::Result<etcd::RestoredRows> restored = etcd::visit_rows(*file, size % 2, rows);
  ASSERT(!restored || restored->revision >= restored->compacted);
  return 0;
}
