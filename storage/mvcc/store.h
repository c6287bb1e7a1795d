// storage/mvcc/store.h: keys with their whole history, on the rows of the backend.
//
// Writes come in order, each as part of one log entry: begin_entry(), changes, end_entry(), after which the
// caller ends the entry in the backend too; or abandon_entry(), and nothing has happened. They need no read of the
// disk: all that a put must know of what was there stands in the index. Reads ask the index which versions are
// meant, and the backend for their records.
//
// An entry may stay open over many turns. Its changes carry the next revision, so that readers, who look at current(), see nothing of it.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/marks.h"
#include "core/base/result.h"
#include "storage/mvcc/compaction.h"
#include "storage/mvcc/key_index.h"
#include "storage/mvcc/key_range.h"
#include "storage/mvcc/loader.h"
#include "storage/mvcc/range_count.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/revision.h"
#include "storage/mvcc/rows.h"
#include "storage/sqlite/backend.h"

namespace mvcc::inline lockstep_internal {

// Why a revision cannot be read (behaviour reference §2.2).
enum class RevisionError : std::uint8_t {
  compacted,  // below the compacted revision
  future,     // above the newest
};

struct Found {
  std::string key;
  KeyVersion version;
};

// What one operation of an entry did to one key.
struct KeyChange {
  RowKind kind = RowKind::put;
  Record fields;            // of the put, or of the tombstone
  std::string_view record;  // the same as it is stored (record.h)
};

// Told of every entry that changed something, when it ends and before it can be read.
class ChangeListener {
 public:
  // In the order of sub revisions. The views last until this returns. Nothing of the store may be called.
  virtual void on_changes(Revision revision, const std::vector<KeyChange>& changes) = 0;
  // Instead, of an entry with more changes than one turn can tell: first some of them, again and again, on turns of their own; then that it
  // ends. Its changes are among the rows of the store, and can be read right after that.
  virtual void on_some_changes(const std::vector<KeyChange>& changes) = 0;
  virtual void on_many_changes(Revision revision) = 0;

 protected:
  ~ChangeListener() = default;
};

class Store {
 public:
  explicit Store(sqlite::Backend& backend) : backend_(backend) {}

  // Of this member, earlier stores included; for metrics.
  struct Counts {
    std::uint64_t puts = 0;
    std::uint64_t put_bytes = 0;     // of their keys and values
    std::uint64_t deletions = 0;     // of a key or a range
    std::uint64_t ranges = 0;        // that clients read
    std::uint64_t transactions = 0;  // of more than one of these
    std::uint64_t compacted = 0;     // rows that compaction has discarded
  };
  Counts counts;

  // At most one, which outlives the store.
  void set_listener(ChangeListener& listener) { listener_ = &listener; }

  // Once, before anything else: what the loader made of the rows.
  void adopt(Loaded loaded);

  // The newest revision that readers see; a change within an open entry is not among it.
  Revision current() const { return current_; }
  // History below it is forgotten; nullopt: nothing was ever compacted.
  std::optional<Revision> compacted() const { return compaction_.compacted(); }
  // The newest readable state: within an entry that has changed something, what it left.
  Revision newest() const { return sub_ == SubRevision() ? current_ : current_.next(); }

  // The revision that a request names: 0 or less is the newest that its reader sees, which is current(), or newest() within an entry.
  std::expected<Revision, RevisionError> readable(std::int64_t requested, Revision newest) const;

  // Appends at most `limit` keys of the range as they stood at `at`, in key order, and returns how many there
  // are in all. Requires: `at` is readable.
  std::uint64_t find(const KeyRange& range, Revision at, std::uint64_t limit, std::vector<Found>& found) const;
  std::optional<KeyVersion> find(std::string_view key, Revision at) const { return index_.find(key, at); }
  // A part of a large range (KeyIndex::visit_slice), for readers who go on at a later turn: what is not compacted
  // does not change at `at`. Requires: `at` is readable.
  template <typename Visit>
  std::optional<std::string> visit_slice(const KeyRange& range, Revision at, std::uint64_t keys_max, Visit&& visit) const {
    std::uint64_t seen = 0;
    std::optional<std::string> next = index_.visit_slice(range, at, keys_max, seen, std::forward<Visit>(visit));
    pay_for_keys(seen);
    return next;
  }
  // For RangeCount; as KeyIndex::count_slice().
  std::optional<std::string> count_slice(const KeyRange& range, Revision at, std::uint64_t keys_max, std::uint64_t& count) const;
  RecentCounts& recent_counts() { return recent_counts_; }

  // The record of a version (record.h), valid until the turn ends; of a version that the open entry made, until
  // the next change or the entry's end. An error is the disk's, and final.
  // With `wait` nothing waits for the device: `unavailable`, and `wait` is told, as by sqlite::Backend::read_at_once().
  base::Result<std::string_view> read(const KeyVersion& version, sqlite::RowWait* wait = nullptr);

  // The changes of one log entry share one main revision.
  void begin_entry();
  // Requires: an entry is open, `key` is not empty.
  void put(std::string_view key, std::string_view value, std::int64_t lease);
  // Requires: an entry is open, and the key is there.
  void erase_key(std::string_view key);
  // Returns how many keys went.
  std::uint64_t erase(const KeyRange& range);
  // Forgets history below a revision, as the only change of its entry; `requested` is the client's number. Readers
  // find nothing below it at once; the rows go slice by slice. Refused when that was compacted before (nothing is
  // below 0, which can be compacted once), or when it is in the future.
  std::expected<void, RevisionError> compact(std::int64_t requested);
  // From here on readers see the changes. Without any the revision stays.
  void end_entry();
  // The same of an entry of any size, `rows_max` rows at a time. False: it is still open, and nobody sees it yet; to be called again, on a
  // later turn, and nothing else changes until then.
  bool end_some(std::uint64_t rows_max);
  // Instead of end_entry(): takes every change of the open entry back.
  void abandon_entry();
  // Likewise, `rows_max` rows at a time.
  bool abandon_some(std::uint64_t rows_max);
  bool is_entry_open() const { return entry_is_open_; }
  // Of the open entry, less what end_some() has dealt with.
  std::size_t change_count() const { return pending_.size(); }

  // A store that copies another one's history does so outside of entries. A staged row is stored, but readers do not see it yet.
  // Requires: the row is above current() and above the last row, and is_record_of() accepts it.
  void stage(Revision revision, SubRevision sub, const KeyChange& change);
  // Readers see the staged rows up to `revision`. `changes` are all of them, or null if the listener must read them.
  void publish(Revision revision, const std::vector<KeyChange>* changes);

  // Forgetting what compaction has made superfluous (compaction.h). Slices run between entries; rows of keys that
  // readers found on an earlier turn may be gone after one.
  bool is_compaction_pending() const { return compaction_.is_pending(); }
  bool is_compaction_collecting() const { return compaction_.is_collecting(); }
  // Compaction at this revision, and below, has left nothing superfluous in the store and its tail.
  std::optional<Revision> removed() const { return compaction_.removed(); }
  std::uint32_t compaction_hash() const { return compaction_.hash(); }
  // As Compaction::run_slice(). Adds to `marks`.
  void run_compaction_slice(const CompactionMark& mark, const CompactionBudget& budget, base::Marks& marks);
  void run_compaction_slice(const CompactionBudget& budget) {
    base::Marks ignored;
    run_compaction_slice({*compacted(), removed()}, budget, ignored);
  }

  // Of the turn. Reads and changes pay for themselves.
  io::Budget& budget() const { return backend_.budget(); }
  io::ReplayHook& replay_hook() const { return backend_.replay_hook(); }

  const RowChecksums& checksums() const { return checksums_; }
  RowId last_row() const { return last_row_; }  // of the newest change; 0: none was ever made
  std::size_t key_count() const { return index_.key_count(); }
  std::size_t key_memory_bytes() const { return index_.memory_bytes(); }
  std::size_t live_key_count() const { return live_key_count_; }  // keys that exist at current()

 private:
  void pay_for_keys(std::uint64_t count) const;
  void add_row(RowKind kind, Revision revision, std::string record);
  void collect_changes(std::size_t count);
  void keep_rows(std::size_t count);
  void close_entry();
  void check_invariants() const;

  sqlite::Backend& backend_;
  ChangeListener* listener_ = nullptr;
  KeyIndex index_;
  RowChecksums checksums_{kBlockSize};
  RecentCounts recent_counts_;
  std::size_t live_key_count_ = 0;
  Revision current_ = kEmptyStoreRevision;
  Compaction compaction_;  // invariant: compacted() <= current_
  base::Hash128 compacted_row_;  // hash of the row that says compacted(), if there is one
  SubRevision sub_;      // of the next change in the open entry
  RowId last_row_;
  bool entry_is_open_ = false;
  bool is_ending_in_parts_ = false;
  std::deque<sqlite::Row> pending_;  // of the open entry, dense up to last_row_; the backend's when it ends, from the front on
  std::vector<Found> doomed_;  // erase()'s, kept for its capacity; empty between calls
  std::vector<KeyChange> changes_;  // collect_changes()'s, likewise
};

}  // namespace mvcc
