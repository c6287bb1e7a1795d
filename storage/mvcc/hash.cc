#include "storage/mvcc/hash.h"

#include <string>

#include "core/base/assert.h"
#include "io/slice.h"
#include "storage/mvcc/overtaken.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/row_key.h"

namespace mvcc::inline lockstep_internal {

HashScan::HashScan(const Store& store, sqlite::Backend& backend, std::int64_t requested)
    : store_(store), backend_(backend), requested_(requested) {}

std::expected<void, RevisionError> HashScan::prepare_slice() {
  if (begun_count_ > 0 && compacted_ == store_.compacted()) return {};
  const std::expected<Revision, RevisionError> revision = store_.readable(requested_, store_.current());
  if (!revision) return std::unexpected(revision.error());
  begin(*revision, store_.compacted());
  return {};
}

void HashScan::begin(Revision revision, std::optional<Revision> compacted) {
  ++begun_count_;
  compacted_ = compacted;
  revision_ = revision;
  next_row_ = 0;
  keeps_something_ = false;
  crc_ = base::Crc32c();
  crc_.add(kHashedBucketName);
  crc_if_nothing_is_kept_ = crc_;
}

base::Result<bool> HashScan::run_slice(const HashBudget& budget) {
  ASSERT(begun_count_ > 0);
  ASSERT(compacted_ == store_.compacted());
  if (requested_ < 0) return true;
  const std::uint64_t factor = overtaken_factor(begun_count_);
  const io::Slice slice(backend_.budget(), io::Slice::kNoLimit, overtaken_shares(begun_count_));  // rows may have to come from the device
  std::uint64_t bytes = 0;
  for (std::uint64_t rows = 0; rows < budget.rows * factor && bytes < budget.bytes * factor && !slice.is_over(); ++rows) {
    const base::Result<sqlite::Step> step = backend_.step_to(sqlite::Bucket::key, next_row_);
    if (!step) return base::fail(step.error());
    if (step->go_on_from != 0) {
      next_row_ = step->go_on_from;
      continue;
    }
    const std::optional<sqlite::RowView>& row = step->row;
    if (!row || revision_from(row->main) > revision_) return true;
    if (base::Status added = add(*row); !added) return base::fail(added.error());
    bytes += row->value.size();
    next_row_ = row->id + 1;
  }
  return false;
}

base::Status HashScan::add(const sqlite::RowView& row) {
  const Revision main = revision_from(row.main);
  const bool is_compacted = main <= compacted_;
  if (!is_compacted && keeps_something_) {  // the common case needs no look at the record
    crc_.add(RowKey(row.main, row.sub).bytes());
    crc_.add(row.value);
    return {};
  }
  const base::Result<Record> record = decode(row.value);
  if (!record) return base::fail(record.error());
  const auto stands_at = [&](Revision revision) {
    const std::optional<KeyVersion> version = store_.find(record->key, revision);
    return version && version->row == RowId(row.id);
  };
  const bool is_kept = stands_at(revision_);
  keeps_something_ = keeps_something_ || is_kept;
  // A tombstone exactly at the compacted revision is there, but older releases of etcd deleted it: it never counts.
  const bool is_there = !is_compacted || stands_at(*compacted_);
  if (!is_there) return {};
  const RowKey key(row.main, row.sub);
  if (!keeps_something_) {
    crc_if_nothing_is_kept_.add(key.bytes());
    crc_if_nothing_is_kept_.add(row.value);
  }
  if (!is_compacted || is_kept) {
    crc_.add(key.bytes());
    crc_.add(row.value);
  }
  return {};
}

KvHash HashScan::result() const {
  ASSERT(begun_count_ > 0);
  const std::uint32_t found = keeps_something_ ? crc_.value() : crc_if_nothing_is_kept_.value();
  return {static_cast<std::uint32_t>(backend_.replay_hook().number(found)), compacted_,
          requested_ < 0 ? requested_ : to_signed(revision_)};
}

}  // namespace mvcc
