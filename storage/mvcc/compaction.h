// storage/mvcc/compaction.h: forgets what revision compaction has made superfluous, slice by slice.
//
// Forgetting begins when the log has raised the compacted revision, and after each start, since a crash may have
// brought rows back. It changes nothing that a reader can ask for, so members do it when they find the time.
//
// A pass has these stages. It reads no row, and only the last stage is work for the store.
//
//   probing      does any key exist at the revision? The hash depends on that (hash.h)
//   collecting   takes superfluous versions out of the index, and remembers their rows with eight bytes each
//   hashing      combines the checksums of the rows (row_checksums.h)
//   discarding   in the order of rows, whichever keys they are of (row_runs.h)
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/marks.h"
#include "storage/mvcc/key_index.h"
#include "storage/mvcc/revision.h"
#include "storage/mvcc/row_checksums.h"
#include "storage/mvcc/row_runs.h"
#include "storage/sqlite/backend.h"

namespace mvcc::inline lockstep_internal {

// A compaction's hash is that of its revision in the store that the previous compaction left.
struct CompactionMark {
  Revision revision;
  std::optional<Revision> before;  // nullopt: it is the first one
};

class Compaction {
 public:
  // nullopt: nothing was ever compacted.
  std::optional<Revision> compacted() const { return compacted_; }
  // Whatever compaction at this revision makes superfluous has been discarded.
  std::optional<Revision> removed() const { return removed_; }
  // There is or may be something to discard.
  bool is_pending() const { return removed_ != compacted_; }
  // The next slice starts with work in memory; else it only discards rows.
  bool is_collecting() const { return stage_ != Stage::discarding; }
  std::uint64_t discarded() const { return discarded_; }  // rows, so far
  // Of the pass that is discarding, or else of the last one. Requires: there is such a pass.
  std::uint32_t hash() const { return hashing_.crc.value(); }

  // Requires: it rises.
  void set_compacted(Revision compacted);
  // As it was found at start, with whatever a crash has left or brought back.
  void resume(Revision compacted);

  // One slice: as many keys and checksums looked at, and as many rows discarded, as the budget says keys and versions; taking versions
  // out of the index is cheaper and has a multiple of that. A pass that begins is for `mark`. Requires: is_pending(), no entry is
  // open, and removed() < mark.revision <= compacted().
  void run_slice(KeyIndex& index, RowChecksums& checksums, sqlite::Backend& backend, const CompactionMark& mark, CompactionBudget budget,
                 base::Marks& marks);

 private:
  enum class Stage : std::uint8_t { idle, probing, collecting, hashing, discarding };
  // Each reduces `keys` by its cost, and may advance the stage.
  void probe(const KeyIndex& index, std::uint64_t& keys);
  void collect(KeyIndex& index, std::uint64_t& keys, std::uint64_t versions);
  void hash_blocks(RowChecksums& checksums, std::uint64_t& keys);

  std::optional<Revision> compacted_;
  std::optional<Revision> removed_;  // invariant: removed_ <= compacted_
  bool is_resumed_ = false;          // the next pass to end collecting is the first one after a start
  std::uint64_t discarded_ = 0;

  // Of the pass under way.
  Stage stage_ = Stage::idle;
  CompactionMark pass_;
  CompactionCursor cursor_;
  bool has_live_key_ = false;
  RowRuns hashed_;    // collected rows that count in the hash,
  RowRuns unhashed_;  // and those that do not
  RowChecksums::Pass hashing_;
  std::deque<RowId> doomed_;  // both, in order, once the hash has passed them
};

}  // namespace mvcc
