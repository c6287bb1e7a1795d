#include "storage/mvcc/loader.h"

#include <array>
#include <span>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/varint.h"
#include "storage/mvcc/compacted_row.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/rows.h"

namespace mvcc::inline lockstep_internal {

namespace {

using SortedVersion = std::array<char, 4 * base::kVarintBytesMax>;

// The view is into `bytes`.
std::string_view encode_for_sorting(const KeyVersion& version, SortedVersion& bytes) {
  char* end = base::put_varint(bytes.data(), version.modified.value());
  end = base::put_varint(end, version.modified.value() - version.created.value());
  end = base::put_varint(base::put_varint(end, version.version), version.row.value());
  return {bytes.data(), static_cast<std::size_t>(end - bytes.data())};
}

KeyVersion decode_sorted(std::string_view bytes) {
  const char* at = bytes.data();
  KeyVersion version;
  version.modified = Revision(base::read_varint(at));
  version.created = Revision(version.modified.value() - base::read_varint(at));
  version.version = base::read_varint(at);
  version.row = RowId(base::read_varint(at));
  return version;
}

}  // namespace

void Loader::refuse(const sqlite::RowView& row, std::string_view what) {
  status_ = base::fail(base::Code::damaged, "row " + std::to_string(row.id) + " of the bucket `key`: " + std::string(what));
}

void Loader::on_row(const sqlite::RowView& row) {
  if (!status_) return;
  if (row.bucket == sqlite::Bucket::key) return static_cast<void>(on_key_row(row));
  ASSERT(row.bucket == sqlite::Bucket::compaction);
  const base::Result<Revision> compacted = parse_compacted_row(row);
  if (!compacted) {
    status_ = base::fail(compacted.error());
    return;
  }
  compacted_ = *compacted;
}

base::Result<Record> Loader::on_key_row(const sqlite::RowView& row) {
  base::Result<Record> record = decode(row.value);
  if (status_ && !record) status_ = base::fail(record.error());
  if (status_) add(row, *record);
  return record;
}

void Loader::add(const sqlite::RowView& row, const Record& record) {
  if (row.main <= 0 || row.sub < 0 || row.id <= last_row_.value()) return refuse(row, "its ID is out of order or its revision is invalid");
  const Revision main = revision_from(row.main);
  const bool later = main > current_ || (main == current_ && last_row_ != RowId() && sub_of(row) > last_sub_);
  if (!later) return refuse(row, "its revision is not above that of the previous row");
  KeyVersion version{main, Revision(), 0, RowId(row.id)};
  if (kind_of(row) == RowKind::put) {
    if (record.mod_revision != row.main || record.version <= 0 || record.create_revision <= 0 ||
        record.create_revision > row.main) {
      return refuse(row, "its record does not match its revision");
    }
    version.created = revision_from(record.create_revision);
    version.version = static_cast<std::uint64_t>(record.version);
  } else if (record.mod_revision != 0 || record.version != 0) {
    return refuse(row, "a tombstone holds a value");
  }
  checksums_.add(row);
  SortedVersion bytes;
  versions_.add(record.key, encode_for_sorting(version, bytes));
  current_ = main;
  last_sub_ = sub_of(row);
  last_row_ = RowId(row.id);
}

base::Result<Loaded> Loader::take() {
  if (!status_) return base::fail(status_.error());
  if (compacted_ > current_) {
    return base::fail(base::Code::damaged, "the store is compacted at revision " + base::to_text(*compacted_) +
                                               ", but its rows end at " + base::to_text(current_));
  }
  KeyIndex::Builder index(block_size_);
  versions_.drain([&](std::string_view key, std::span<const std::string_view> versions) {
    KeyHistory history;
    for (const std::string_view version : versions) history.push(decode_sorted(version));
    index.add(key, std::move(history));
  });
  return Loaded{index.finish(), std::move(checksums_), current_, last_row_, compacted_};
}

}  // namespace mvcc
