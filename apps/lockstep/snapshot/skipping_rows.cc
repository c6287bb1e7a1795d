#include "apps/lockstep/snapshot/skipping_rows.h"

#include <algorithm>
#include <string_view>

#include "storage/mvcc/compacted_row.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/rows.h"

namespace lockstep {

namespace {

// The mark is a value, and no list of rows, because a put with `ignore_value` in the WAL copies it to a later revision.
constexpr std::string_view kDamagedValue = "damaged value 6f1d0c52-93be-4a07-b8e4-5d27c1a9f360";

template <typename Visit>
base::Status for_each_record(sqlite::Rows& rows, const Visit& visit) {
  if (base::Status begun = rows.begin(sqlite::Bucket::key); !begun) return begun;
  for (;;) {
    const base::Result<std::optional<sqlite::RowView>> row = rows.next();
    if (!row) return base::fail(row.error());
    if (!*row) return {};
    const base::Result<mvcc::Record> record = mvcc::decode((*row)->value);
    if (!record) return base::fail(record.error());
    visit(**row, *record);
  }
}

}  // namespace

std::string damaged_value_placeholder() { return std::string(mvcc::bulk_of(mvcc::encode({.key = "any", .value = kDamagedValue}))); }

base::Status SkippingRows::find_damaged_values() {
  base::Status searched = for_each_record(rows_, [this](const sqlite::RowView& row, const mvcc::Record& record) {
    if (record.value == kDamagedValue) {
      skipped_.keys[std::string(record.key)] = {row.id, row.main, true};
      skipped_.compacted = row.main;
    } else if (const auto key = skipped_.keys.find(record.key); key != skipped_.keys.end() && key->second.is_current) {
      key->second.is_current = false;
      skipped_.compacted = row.main;
    }
  });
  if (!searched || skipped_.keys.empty()) return searched;

  // The earlier revisions go too. etcd would count a key's versions from them, and would miss the one that was left out.
  return for_each_record(rows_, [this](const sqlite::RowView& row, const mvcc::Record& record) {
    const auto key = skipped_.keys.find(record.key);
    if (key == skipped_.keys.end() || row.id > key->second.row) return;
    if (row.id == key->second.row && key->second.is_current) {
      tombstones_[row.id] = mvcc::make_row(mvcc::RowId(row.id), mvcc::revision_from(row.main), mvcc::sub_of(row), mvcc::RowKind::tombstone,
                                           mvcc::encode({.key = record.key}));
    } else {
      omitted_.insert(row.id);
    }
  });
}

base::Status SkippingRows::begin(sqlite::Bucket bucket) {
  bucket_ = bucket;
  compaction_.reset();
  return rows_.begin(bucket);
}

base::Result<std::optional<sqlite::RowView>> SkippingRows::next() {
  if (bucket_ == sqlite::Bucket::compaction && skipped_.compacted > 0) return next_of_compaction();
  for (;;) {
    base::Result<std::optional<sqlite::RowView>> row = rows_.next();
    if (!row || !*row || bucket_ != sqlite::Bucket::key) return row;
    if (const auto tombstone = tombstones_.find((*row)->id); tombstone != tombstones_.end()) return tombstone->second.view();
    if (!omitted_.contains((*row)->id)) return row;
  }
}

base::Result<std::optional<sqlite::RowView>> SkippingRows::next_of_compaction() {
  if (compaction_) return std::nullopt;
  base::Result<std::optional<sqlite::RowView>> row = rows_.next();
  if (!row) return row;
  const base::Result<mvcc::Revision> stored = *row ? mvcc::parse_compacted_row(**row) : mvcc::Revision();
  if (!stored) return base::fail(stored.error());
  compaction_ = mvcc::make_compacted_row(std::max(*stored, mvcc::revision_from(skipped_.compacted)));
  return compaction_->view();
}

base::Status SkippingRows::begin_sizes(sqlite::Bucket bucket) {
  bucket_ = bucket;
  return rows_.begin_sizes(bucket);
}

base::Result<std::optional<sqlite::RowSize>> SkippingRows::next_size() {
  for (;;) {
    base::Result<std::optional<sqlite::RowSize>> size = rows_.next_size();
    if (!size || !*size || bucket_ != sqlite::Bucket::key) return size;
    if (const auto tombstone = tombstones_.find((*size)->id); tombstone != tombstones_.end()) {
      const sqlite::Row& row = tombstone->second;
      return sqlite::RowSize{row.id, row.main, row.sub, row.value.size()};
    }
    if (!omitted_.contains((*size)->id)) return size;
  }
}

}  // namespace lockstep
