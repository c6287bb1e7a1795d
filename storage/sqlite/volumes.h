// storage/sqlite/volumes.h: the append-only files that hold a store's large values, and how much of each is in use (decision 14).
//
//   created -> open for appends -> closed -> being cleaned -> empty -> deleted
//
// Invariant: every reference that a reader, or a start after any crash, can see points to durable bytes that never change. So a volume's
// name and bytes are synced before their references commit, and it is deleted only once no such reference is left. (A store that is being
// filled from a snapshot syncs later; no start opens it before it is complete.)
//
// What a crash leaves in each state:
//
//   created        no file, or an empty one. No row refers to it, so it counts as empty.
//   open           possibly bytes after the last committed value, which may be torn. They are garbage: a start closes every volume.
//   closed         the same file.
//   being cleaned  each row refers to its old copy or to its new one, and both are durable. The other copy is garbage.
//   empty          the file. References to it return if the crash undoes the commits since the last complete checkpoint.
//   deleted        possibly the file again, without references. It is deleted once more.
//
// The counts are not stored: a start derives them from the references. They follow the writer's transaction. Only the store's jobs change
// anything here; the loop may look between two jobs.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/disk.h"
#include "storage/sqlite/shm.h"
#include "storage/sqlite/volume_format.h"

namespace sqlite::inline lockstep_internal {

struct Volume {
  std::uint64_t bytes = 0;
  std::uint64_t live_bytes = 0;  // that rows refer to; invariant: live_bytes <= bytes
  // Those rows have IDs in [first_id, last_id].
  std::uint64_t first_id = UINT64_MAX;
  std::uint64_t last_id = 0;
};

struct VolumeTotals {
  std::uint64_t bytes = 0;
  std::uint64_t live_bytes = 0;
  std::uint64_t largest_live_bytes = 0;  // cleaning needs at most this much disk space before it frees any
  bool has_empty = false;
};

class Volumes {
 public:
  // Values that survive a cleaning tend to stay long, so they do not share a volume with new ones.
  enum class Age : std::uint8_t { fresh, old };

  Volumes(Store& store, std::uint64_t bytes_min, std::uint64_t buffer_bytes)
      : store_(store), bytes_min_(bytes_min), buffer_bytes_(buffer_bytes) {}

  // Counts a reference: each one at a start, before open().
  void add(std::uint64_t id, const BulkReference& reference);
  // Fails as `damaged` if a counted reference points outside the files, or the references claim more bytes than a file has.
  base::Status open();

  // Call it within a transaction. All bulks of one transaction go to one volume. It sets the volume and offset of `reference`, and counts
  // the reference.
  base::Status append(Age age, std::uint64_t id, std::string_view bulk, BulkReference& reference);
  base::Status release(const BulkReference& reference);
  // The rows below `id` have left this volume.
  void advance(std::uint64_t number, std::uint64_t id);
  // Call it before the commit. Afterwards at most `unsynced_max` appended bytes are not durable.
  base::Status flush(std::uint64_t unsynced_max);
  void commit();
  void roll_back();

  // Requires: no transaction is open; no reader and no crash can see a state before the last commit.
  base::Status delete_empty();

  // The volume to clean next. Those with a number below `thorough_below` are cleaned even for a little garbage.
  std::optional<std::uint64_t> next_to_clean(std::uint64_t thorough_below) const;
  bool has_garbage_below(std::uint64_t thorough_below) const;
  // Ends the appends to a volume, so that it can become empty.
  void close(std::uint64_t number);

  const Volume& at(std::uint64_t number) const { return volumes_.at(number); }
  std::uint64_t next_number() const { return next_number_; }
  VolumeTotals totals() const;

 private:
  struct Tip {  // a volume that is open for appends
    std::uint64_t number = 0;
    std::unique_ptr<io::PageFile> file;
    std::uint64_t unsynced_bytes = 0;
  };

  base::Status begin_appending(Tip& tip);
  base::Status create(Tip& tip);
  base::Status open_for_loop(std::uint64_t number);
  base::Status write_buffer();
  base::Status sync(Tip& tip);
  void check_invariants() const;  // between transactions
  bool is_tip(std::uint64_t number) const { return tips_[0].number == number || tips_[1].number == number; }

  Store& store_;
  const std::uint64_t bytes_min_;
  const std::uint64_t buffer_bytes_;
  std::map<std::uint64_t, Volume> volumes_;  // by number
  std::map<std::uint64_t, Volume> committed_;
  std::uint64_t next_number_ = 1;
  std::array<Tip, 2> tips_;   // by age
  Tip* appending_ = nullptr;  // in this transaction
  std::string buffer_;        // its last bytes, which are not written yet
};

}  // namespace sqlite
