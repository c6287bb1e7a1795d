#include "storage/mvcc/compaction.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "storage/mvcc/row_key.h"

namespace mvcc::inline lockstep_internal {

namespace {

// Taking a version out of the index is memory alone; discarding its row is work for the store.
constexpr std::uint64_t kCollectedPerDiscarded = 8;

RowId first_of(const RowRuns& rows) { return rows.empty() ? RowId(std::numeric_limits<std::uint64_t>::max()) : rows.front(); }

}  // namespace

void Compaction::set_compacted(Revision compacted) {
  ASSERT(!compacted_ || *compacted_ < compacted);
  compacted_ = compacted;
}

void Compaction::resume(Revision compacted) {
  set_compacted(compacted);
  is_resumed_ = true;
}

void Compaction::run_slice(KeyIndex& index, RowChecksums& checksums, sqlite::Backend& backend, const CompactionMark& mark,
                           CompactionBudget budget, base::Marks& marks) {
  ASSERT(is_pending());
  if (stage_ == Stage::idle) {
    ASSERT(mark.revision <= compacted_);
    pass_ = mark;
    cursor_ = CompactionCursor();
    has_live_key_ = false;
    stage_ = Stage::probing;
  }
  if (stage_ == Stage::probing) probe(index, budget.keys);
  if (stage_ == Stage::collecting) collect(index, budget.keys, budget.versions);
  if (stage_ == Stage::hashing) hash_blocks(checksums, budget.keys);
  if (stage_ != Stage::discarding) return;
  if (std::exchange(is_resumed_, false) && !doomed_.empty()) marks.add(base::Mark::compaction_resumed);
  for (std::uint64_t i = 0; i < budget.versions && !doomed_.empty(); ++i) {
    backend.discard(sqlite::Bucket::key, doomed_.front().value());
    doomed_.pop_front();
    ++discarded_;
  }
  if (!doomed_.empty()) return;
  ASSERT(removed_ < pass_.revision);
  if (pass_.revision != compacted_) marks.add(base::Mark::compaction_overtaken);
  removed_ = pass_.revision;
  stage_ = Stage::idle;
}

void Compaction::probe(const KeyIndex& index, std::uint64_t& keys) {
  std::uint64_t seen = 0;
  const auto note = [this](std::string_view /*key*/, const KeyVersion& /*version*/) {
    has_live_key_ = true;
    return false;
  };
  const std::optional<std::string> next = index.visit_slice({cursor_.key, kOpenEnd}, pass_.revision, keys, seen, note);
  keys -= std::min(keys, seen);
  const bool goes_on = next && !has_live_key_;
  cursor_.key = goes_on ? *next : std::string();
  if (!goes_on) stage_ = Stage::collecting;
}

// Of the rows that the previous compaction left, the hash has only those that stay. If none does, it has those that were current then.
void Compaction::collect(KeyIndex& index, std::uint64_t& keys, std::uint64_t versions) {
  std::vector<RowId> hashed;
  std::vector<RowId> unhashed;
  const auto drop = [&](const KeyHistory& history, const KeyVersion& version) {
    const bool counts = version.modified > pass_.before || (!has_live_key_ && history.live_at(*pass_.before) == &version);
    (counts ? hashed : unhashed).push_back(version.row);
  };
  const std::uint64_t versions_max = std::numeric_limits<std::uint64_t>::max() / kCollectedPerDiscarded;
  CompactionBudget budget{keys, std::min(versions, versions_max) * kCollectedPerDiscarded};
  const bool is_done = keys > 0 && index.compact(pass_.revision, cursor_, budget, drop);
  keys = budget.keys;
  hashed_.add(std::move(hashed));
  unhashed_.add(std::move(unhashed));
  if (!is_done) return;
  hashing_ = {pass_.revision, {}};
  hashing_.crc.add(kHashedBucketName);
  stage_ = Stage::hashing;
}

void Compaction::hash_blocks(RowChecksums& checksums, std::uint64_t& keys) {
  const std::function<RowFate(RowId)> fate = [this](RowId row) {
    const bool counts = row == first_of(hashed_);
    if (!counts && row != first_of(unhashed_)) return RowFate::kept;
    doomed_.push_back((counts ? hashed_ : unhashed_).take());
    return counts ? RowFate::hashed_and_removed : RowFate::removed;
  };
  while (keys > 0 && !hashing_.is_done) {
    keys -= std::min(keys, checksums.compact_block(hashing_, std::min(first_of(hashed_), first_of(unhashed_)), fate));
  }
  if (!hashing_.is_done) return;
  ASSERT(hashed_.empty() && unhashed_.empty());
  stage_ = Stage::discarding;
}

}  // namespace mvcc
