#include "storage/mvcc/quick_hash.h"

#include <utility>
#include <vector>

#include "io/work_list.h"
#include "storage/mvcc/row_key.h"

namespace mvcc::inline lockstep_internal {

QuickHash::QuickHash(const Store& store, Revision revision, Revision marker)
    : store_(store),
      revision_(revision),
      compacted_(store.compacted()),
      marker_(marker),
      live_at_(revision),
      has_live_key_(marker != Revision()) {
  if (compacted_) next_key_.emplace();
  crc_.add(kHashedBucketName);
}

std::optional<KvHash> QuickHash::run_slice(const io::Slice& slice) {
  ASSERT(!is_overtaken());
  do {
    if (next_key_) {
      collect(slice);
    } else if (!combine_block()) {
      add_marker();
      return KvHash{static_cast<std::uint32_t>(store_.replay_hook().number(crc_.value())), compacted_, to_signed(revision_)};
    }
  } while (!slice.is_over());
  return std::nullopt;
}

void QuickHash::collect(const io::Slice& slice) {
  std::vector<RowId> rows;
  const auto visit = [&](std::string_view /*key*/, const KeyVersion& version) {
    has_live_key_ = true;
    if (version.modified <= *compacted_) rows.push_back(version.row);
    return true;
  };
  next_key_ = store_.visit_slice({*next_key_, kOpenEnd}, live_at_, slice.left(io::Work::key_seen), visit);
  kept_.add(std::move(rows));
  if (next_key_ || has_live_key_ || live_at_ == *compacted_) return;
  // If no key exists at the revision, etcd hashes all that the compaction left.
  live_at_ = *compacted_;
  next_key_.emplace();
}

// Returns false after the last row.
bool QuickHash::combine_block() {
  const std::vector<RowChecksums::Entry> entries = store_.checksums().block_from(next_row_);
  store_.budget().pay(io::Work::row_copied, entries.size());
  for (const RowChecksums::Entry& entry : entries) {
    if (entry.revision > revision_) return false;
    if (entry.revision > marker_) add_marker();
    next_row_ = entry.row.next();
    const bool is_kept = !kept_.empty() && kept_.front() == entry.row;
    if (is_kept) kept_.take();
    if (is_kept || entry.revision > compacted_) crc_.add_checksum(entry.part.crc, entry.part.size);
  }
  return !entries.empty();
}

void QuickHash::add_marker() {
  if (marker_ != Revision()) crc_.add(RowKey(to_signed(std::exchange(marker_, {})), 0).bytes());
}

}  // namespace mvcc
