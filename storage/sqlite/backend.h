// storage/sqlite/backend.h: a materialisation of the log in SQLite, in buckets of rows.
//
// The loop writes into a tail in memory; a store worker moves the tail into SQLite in batches, rows and
// applied index in one transaction, and checkpoints (docs/formats/store.md). Reads see the tail first. What a
// crash takes from SQLite's files is in the raft log above the store mark, and is applied again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/world.h"

namespace sqlite::inline lockstep_internal {

enum class Bucket : std::uint8_t { key = 0, lease = 1, auth = 2, members = 3, alarm = 4, compaction = 5 };
inline constexpr int kBucketCount = 6;

// A rowid-table row that somebody else owns. `key` rows are dense: the next one has the largest id plus one.
struct RowView {
  Bucket bucket = Bucket::key;
  std::uint64_t id = 0;   // < 2^63
  std::int64_t main = 0;  // main and sub revision of a `key` row; 0 in the other buckets
  std::int64_t sub = 0;
  std::string_view value;
  // Only while a store opens (BackendOptions::opens_with_bulks): `value` lacks so many bytes, and this is the CRC-32C of all of it.
  std::uint64_t omitted_bytes = 0;
  std::uint32_t whole_crc = 0;
};

struct Row {
  Bucket bucket = Bucket::key;
  std::uint64_t id = 0;
  std::int64_t main = 0;
  std::int64_t sub = 0;
  std::string value;

  RowView view() const { return {bucket, id, main, sub, value}; }
};

// Over all fields; what the sums in `meta` add up.
base::Hash128 hash(const RowView& row);
inline base::Hash128 hash(const Row& row) { return hash(row.view()); }

// Called in the opening job, off the loop, for every row, by bucket and then by id. The visitor belongs to
// that job until open() completes; the view lives until on_row() returns.
class RowVisitor {
 public:
  virtual void on_row(const RowView& row) = 0;
  virtual void on_last_row_seen() {}  // within the job, too; not when the rows are damaged

 protected:
  ~RowVisitor() = default;
};

// One step along the rows.
struct Step {
  std::optional<RowView> row;    // the next one; none: there is no further row, or go_on_from says more
  std::uint64_t go_on_from = 0;  // not zero: there is none below this, and what comes then is not known yet
};

// On turns of their own; never inside a call that the listener made.
class BackendListener {
 public:
  virtual void on_durable(const base::StoreMark& mark) = 0;  // never goes back
  virtual void on_room() = 0;                                // a batch left the tail
  virtual void on_failed(const base::Error& error) = 0;      // final

 protected:
  ~BackendListener() = default;
};

// Embedded in whoever waits until free pages have gone back to the disk; to give up, ShrinkWait::unlink().
class ShrinkWait : public base::ListNode<ShrinkWait> {
 public:
  virtual void on_shrunk() = 0;

 protected:
  ~ShrinkWait() = default;
};

// What the store notes of a wait.
class RowWaitNote {
  friend class Backend;
  friend class ColdRows;
  std::uint64_t id_ = 0;            // of the row that is waited for, or was and is not read yet; 0: none
  std::vector<std::uint64_t> ids_;  // until a thread takes them
};

// Embedded in whoever can wait for a row that memory does not have; to give up, RowWait::unlink().
class RowWait : public base::ListNode<RowWait>, public RowWaitNote {
 public:
  virtual void on_row_there() = 0;  // once, and mostly on a later turn

 protected:
  ~RowWait() = default;
};

// A scan reads most rows only once, so it must not fill the memory with them.
enum class ReadKind : bool { scan, lookup };

struct BackendOptions {
  std::string directory_prefix = "store-";  // generation 3 lives in `store-3`
  std::uint64_t batch_bytes = 4U << 20U;    // a tail this large is written at once
  std::uint64_t batch_rows = 4000;
  // This many neighbouring IDs count as one of those rows, if they are appended or discarded: they mostly share a page. Not 0.
  std::uint64_t neighbour_rows = 1;
  base::Duration batch_delay = std::chrono::milliseconds(100);  // a smaller one after this long,
  // or after up to this many delays, as long as each of them spares the store an appended row (appended_rows.h). Not 0.
  std::uint64_t batch_delays_max = 1;
  // While the store keeps up, its batches and checkpoints work in slices of this length, and leave the processors to others in between. 0: never.
  base::Duration job_slice{};
  std::uint64_t wal_bytes_max = 64U << 20U;  // bound of SQLite's `-wal`; past half of it batches wait for a checkpoint
  base::Duration checkpoint_delay = std::chrono::seconds(5);  // from the first batch after a checkpoint to the next one
  // Free pages return to the disk bit by bit, with checkpoints, as long as there are more than this, and so many at a time. Each
  // such checkpoint is a sync of megabytes that the syncs of the log wait for, so they are seldom: what is free is used again anyway.
  // They stay while new rows would fill them within 600 of the following delays.
  std::uint64_t vacuum_pages = 1024;
  base::Duration vacuum_delay = std::chrono::seconds(1);  // between them
  base::Duration retry_delay = std::chrono::milliseconds(200);  // after running out of space
  std::uint64_t free_bytes_min = 32U << 20U;  // of the disk: what is left to the log and to a start when data is refused
  base::Duration room_delay = std::chrono::seconds(1);  // between looks at a disk without room for more data
  // While a Snapshot is read `-wal` may grow to this, and on towards the maximum as long as the snapshot is read as fast. Each one that is cut
  // off doubles it for the next, up to the maximum; one that is read to its end sets it back. Requires: wal_bytes_max <= snapshot_wal_bytes <= snapshot_wal_bytes_max.
  std::uint64_t snapshot_wal_bytes = 256U << 20U;
  std::uint64_t snapshot_wal_bytes_max = std::uint64_t{4} << 30U;
  std::uint64_t page_cache_bytes = 64U << 20U;  // of the reading connection; a quarter is for rows that were read lately (recent_rows.h),
  std::uint64_t recent_rows = 1U << 14U;        // which are so many at most
  std::uint64_t recent_value_bytes = 16U << 10U;  // a longer value is not kept among them: it costs more to copy than it saves
  // An application that appends rows caches them by key instead, with the two limits above. That cache, and the one of packs
  // (recent_packs.h), each have the first of these sizes, and grow by the second for rows that are looked up.
  std::uint64_t scan_cache_bytes = 8U << 20U;
  std::uint64_t lookup_cache_bytes = 0;
  std::uint64_t cold_row_threads = 4;           // that fetch rows which are not in memory (cold_rows.h); not 0
  std::uint64_t freed_changes = 10'000;         // of a batch that is written: more are freed over several turns
  // A pack has up to this many bytes of values. A read of one row copies and searches its pack, and eight of these fill a page.
  std::uint64_t pack_bytes = 950;
  // The bulk of a `key` row is the part of its value that a start does not need. A large one is stored in a volume (volumes.h).
  using BulkOf = std::string_view (*)(std::string_view value);
  BulkOf bulk_of = [](std::string_view value) { return value; };
  // The application uses Backend::append(), so even an overwrite needs new space. The store then keeps more of the disk free
  // (space_guard.h), and packs the small rows of a snapshot.
  bool appends_rows = false;
  std::uint64_t bulk_bytes_min = 512;      // not 0
  std::uint64_t volume_bytes = 8U << 20U;  // in a small store; up to 64 times as much in a large one
  std::uint64_t volume_buffer_bytes = 256U << 10U;  // appended to a volume with one write
  // A store that is being filled syncs its volumes after this much. One sync of gigabytes would stall the WAL on the same disk.
  std::uint64_t fill_unsynced_bytes = 4U << 20U;
  bool opens_with_bulks = true;            // false: open() reads no volume, and shows rows without their bulks
  // The whole database file is read again and again, so many bytes at a time with such pauses, and a rest behind its end (scrub.h). 0 bytes: never.
  std::uint64_t scrub_bytes = 0;
  base::Duration scrub_delay = std::chrono::milliseconds(250);
  base::Duration scrub_rest = std::chrono::seconds(5);
};

// How many bytes of rows the disk can still take, for each kind of write. A later kind may use more of the reserve (space_guard.h).
struct DiskRoom {
  std::uint64_t data = UINT64_MAX;     // it adds data
  std::uint64_t rewrite = UINT64_MAX;  // it replaces rows by others of at most their size
  std::uint64_t cleanup = UINT64_MAX;  // it removes much more than it writes
  std::uint64_t erasure = UINT64_MAX;  // it only removes rows; this limits its entry in the log
};

// What the entry that just ended changed, and state() after it.
struct Changes {
  base::Hash128 effect;
  base::Hash128 state;
};

// The store's files as they stood at one instant, as bytes for a Receiver (snapshot_format.h). On the loop; may be destroyed at any
// time before the backend is closed.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  virtual base::LogIndex applied() const = 0;
  // As replica::SnapshotSource::read(). No piece has more than `bytes` bytes.
  virtual base::Result<bool> read(std::size_t bytes, std::string& piece) = 0;

  struct Progress {
    std::uint64_t read_bytes = 0;
    std::uint64_t bytes = 0;          // of all of it, about
    std::uint64_t wal_bytes = 0;      // the store's,
    std::uint64_t wal_bytes_max = 0;  // and how large it may become in the end, if this is read fast enough
  };
  virtual Progress progress() const = 0;
};

// A row without its value.
struct RowSize {
  std::uint64_t id = 0;
  std::int64_t main = 0;
  std::int64_t sub = 0;
  std::uint64_t value_bytes = 0;
};

// The rows of a RowSnapshot, within its work.
class Rows {
 public:
  // What follows are the rows of `bucket`, from the first on, by id.
  virtual base::Status begin(Bucket bucket) = 0;
  // The next one; its view lives until the next call. nullopt: there are no more.
  virtual base::Result<std::optional<RowView>> next() = 0;
  // The same without their values, of which large ones are not even read.
  virtual base::Status begin_sizes(Bucket bucket) = 0;
  virtual base::Result<std::optional<RowSize>> next_size() = 0;
  // Call it before a copy counts as complete. It reads the buckets that were left out, and fails with `damaged` unless all rows match the
  // store's hash: a page that has missed a write still has a valid checksum. Rows that come from elsewhere have no such hash.
  virtual base::Status verify() { return {}; }

  // Only the rows of a store have these two. The first works as Backend::read_appended().
  virtual base::Result<std::optional<std::string_view>> read_appended(std::uint64_t /*id*/) { return std::nullopt; }
  // The work should end soon, because its snapshot was cut off or interrupted.
  virtual bool is_interrupted() { return false; }

 protected:
  ~Rows() = default;
};

// A piece of work with them; it outlives finished().
class RowWork {
 public:
  virtual base::Status run(Rows& rows) = 0;            // in a job; goes on where the last one stopped
  virtual void finished(const base::Status& done) = 0;  // on the loop, on a later turn: what run() returned

 protected:
  ~RowWork() = default;
};

// The rows of the store's files as they stood at one instant, for work that takes long: it is done in jobs, on a queue that only such work
// shares. On the loop.
class RowSnapshot {
 public:
  // Requires: no work is under way, or the member crashed.
  virtual ~RowSnapshot() = default;
  virtual base::EntryId applied() const = 0;
  virtual base::Hash128 state() const = 0;  // Backend::state() after that entry
  // An error: nothing is read any more. `overloaded`: it kept more of the store's `-wal` than it may; `unavailable`: the store closes.
  // Requires: no other work is under way.
  virtual base::Status submit(RowWork& work) = 0;
  // Tells the running work and all later work to end soon.
  virtual void interrupt() = 0;
  // The error that submit() would return.
  virtual base::Status status() const = 0;
};

// Embedded in an operation that waits for a RowSnapshot. RowSnapshotWait::unlink() cancels the wait.
class RowSnapshotWait : public base::ListNode<RowSnapshotWait> {
 public:
  // It must not call the backend. `unavailable`: the store closes.
  virtual void on_rows(base::Result<std::unique_ptr<RowSnapshot>> rows) = 0;

  // Only the backend uses these.
  io::WorkQueue* queue = nullptr;
  std::uint64_t batch = 0;

 protected:
  ~RowSnapshotWait() = default;
};

class Backend {
 public:
  Backend(const io::World& world, BackendOptions options);
  // On a queue that is somebody else's, and goes before the backend does.
  Backend(const io::World& world, BackendOptions options, io::WorkQueue& queue);
  // Requires: close() completed, open() failed or was never called, or the world is dead (a crash in io/sim,
  // abandon() in io/real).
  ~Backend();

  // First call of all; nothing else until it completed. Opens `<prefix><mark.generation>`, creating it when
  // mark.applied is 0 and it was never finished, deletes every other generation, checks page checksums, the
  // sum of all rows, and that the store stands at or above `mark.applied` and at or above first_kept - 1.
  // `damaged` otherwise, with a text that says what to do; `invalid` when the files are not a store of ours
  // or of a newer format.
  void open(const base::StoreMark& mark, base::LogIndex first_kept, RowVisitor& visitor, BackendListener& listener,
            io::Completion& done);
  // Writes all finished entries to the store's files, and then completes. It leaves them to the log if a job fails, if batches are
  // withheld, or if they share their batch with an unfinished entry. Afterwards only reading and destruction.
  void close(io::Completion& done);
  // Gives up the cached packs, so that the caller can free them off the loop.
  std::shared_ptr<void> retire();

  // From here on large values go to volumes, in this store and in those that receive its snapshots. Older versions cannot read those.
  void use_volumes();
  // From here on small appended rows are stored in packs (pack_format.h). Older versions cannot read those.
  void use_packs();
  // While this is on, changes stay in memory and the files keep their state.
  void withhold_batches(bool withholds);

  base::LogIndex applied() const;     // of the store and the tail
  base::Term applied_term() const;    // of the entry at applied(); survives restarts
  // The sum of hash() over the rows that entries have put and not erased or replaced; a function of the
  // entries alone, so members agree on it at every applied index. Discarded rows stay in it.
  base::Hash128 state() const;

  // Of the turn; read() pays.
  io::Budget& budget() const;
  // For what is decided by the bytes of a value.
  io::ReplayHook& replay_hook() const;

  // Changes of one log entry. `replaced` is the hash of the row that goes away, if there was one.
  void put(Row row, const base::Hash128* replaced);
  void erase(Bucket bucket, std::uint64_t id, const base::Hash128& replaced);
  // As put() of a new `key` row without a revision, but cheaper. The second suits a large value. Requires: the ID is above all earlier ones,
  // and the value is not empty. Such a row can only be discarded, and a store that has one gets no put() or erase() of `key`.
  void append(std::uint64_t id, std::string_view value);
  void append_owned(std::uint64_t id, std::string value);
  // As append_owned(), for a row that other members may lack. Like a discard, it changes neither state() nor the entry's effect.
  void append_local(std::uint64_t id, std::string value);
  // Whether discarding this appended row would keep it from ever being written.
  bool is_in_open_batch(std::uint64_t id) const;
  // Ends the entry: from here on its changes may be written. Requires: id.index == applied().next().
  Changes finish_entry(base::EntryId id);

  // Removes a row that no read can want any more (revision compaction, in slices paced by the caller, between
  // entries or within one). No effect of an entry, so members may do it at different times; state() keeps
  // the row. A crash may bring it back: the caller sees it in open() and discards it again. Requires: the
  // row exists. If the store cannot find it, the store fails as damaged.
  void discard(Bucket bucket, std::uint64_t id);
  // How many scattered rows one entry may discard. Each may need a page of `-wal`, and one transaction must hold them all.
  std::uint64_t discards_max() const;

  // On the loop, within one read transaction per turn; the tail first. The view lives until the turn ends or
  // the row is changed. nullopt: no such row. An error is io or damaged; the member should stop.
  base::Result<std::optional<std::string_view>> read(Bucket bucket, std::uint64_t id);
  // A `key` row, as read(), but nothing waits for the device: where memory does not have the row this fails as `unavailable`, and `wait` is
  // told as soon as the same call will answer.
  base::Result<std::optional<std::string_view>> read_at_once(std::uint64_t id, RowWait& wait);
  // As read(), for an appended row that exists, but it keeps the row's pack in memory. The view lives until the next call, so any number
  // of these reads need memory for one row.
  // Unless `may_wait`, it fails as `unavailable` if it would have to wait for the device.
  base::Result<std::optional<std::string_view>> read_appended(std::uint64_t id, ReadKind kind, bool may_wait = true);
  // Brings `key` rows into memory on another thread, and then notifies `wait`. Returns false, and does nothing, if the store closes.
  bool bring(std::vector<std::uint64_t> ids, RowWait& wait);
  // Allocates the memory for such a read of a large row. Unlike the read, it leaves the store intact if the allocation throws.
  void reserve_for_read(std::size_t row_bytes);
  // The row with the smallest id at or above `from`: how a range of rows is walked. As read() otherwise.
  base::Result<std::optional<RowView>> read_at_or_after(Bucket bucket, std::uint64_t from);
  // The same, for whoever has to keep his turn short: many rows in a row may be removed, and still stand in the files.
  base::Result<Step> step_to(Bucket bucket, std::uint64_t from);

  // Whether rows of so many bytes more have room on the disk, behind what was taken already, and leave enough for what ends a shortage:
  // changes that take nothing, discards, the log. Whoever is told false should refuse new data. Rows that come all the same wait for room.
  bool has_room_for(std::uint64_t row_bytes);
  // Likewise, for all kinds of writes. It has no effect.
  DiskRoom room() const;
  // The disk is nearly full.
  bool is_tight() const;
  // While this is on, the store fills the gaps in its pages, as it does on a nearly full disk. That lowers size_in_use_bytes().
  void want_dense_pages(bool wants);

  // What the tail will write to the files, and the memory that it holds.
  std::uint64_t unmaterialised_bytes() const;
  std::uint64_t tail_memory_bytes() const;
  // Until everything so far is in the files, no batch waits for a second delay, and no further job rests.
  void hurry();
  // Everything changed and discarded so far is committed in the store's files once stored_batch() has reached what
  // newest_batch() says now; on_room() tells of each step. Committed is not yet durable: see durable_mark().
  std::uint64_t newest_batch() const;
  std::uint64_t stored_batch() const;
  void want_durable();  // checkpoint as soon as nothing is queued
  base::StoreMark durable_mark() const;

  // Free pages and the garbage in volumes, once all changes until now are in the files, go back to the disk without the usual pauses.
  // Batches come first, and what becomes free meanwhile stays for later. Calls on_shrunk() on a later turn; never, when the store is closed or fails before.
  void shrink(ShrinkWait& wait);

  // Of what is committed in the store's files; the tail is not in it. Batches go on while it lasts, checkpoints do not cover, and what
  // they leave is made durable where it is. Fails as `damaged` if the files have lost a commit.
  base::Result<std::unique_ptr<Snapshot>> take_snapshot();
  // The same for work off the loop, which goes through all rows `times`. It may outlive the backend.
  base::Result<std::unique_ptr<RowSnapshot>> take_rows(unsigned times);
  // Likewise, but of exactly the present state, and for reads by ID in jobs on `queue`. It writes the tail first, so `wait` is notified
  // now or later. Such a snapshot may keep `snapshot_wal_bytes_max` of `-wal`. Requires: may_take_present_rows().
  void take_present_rows(io::WorkQueue& queue, RowSnapshotWait& wait);
  // False within an entry, and while earlier snapshots have let `-wal` grow so far that it must be emptied first.
  bool may_take_present_rows() const;

  // How many of these are being read.
  std::size_t open_read_count() const;

  std::uint64_t size_bytes() const;         // of the database file and the volumes
  std::uint64_t size_in_use_bytes() const;  // less free pages and garbage

  // Asserts the invariants of all parts. Call it between turns, at any stage.
  void check_invariants() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace sqlite
