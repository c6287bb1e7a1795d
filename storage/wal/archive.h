// storage/wal/archive.h: retains and reads obsolete WAL segments for lagging followers.
//
//   live segments -> retained here while a follower needs them -> recycled as spares, or deleted
//
// Retained segments have a byte limit, and leave half of the available disk space free. The oldest are dropped first. Retention is not
// recorded durably: a restart treats these segments as spares and removes them unread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "io/retrying_disk.h"
#include "io/world.h"
#include "storage/wal/housekeeping.h"
#include "storage/wal/segments.h"

namespace wal::inline lockstep_internal {

class Archive {
 public:
  // No segment remains for entries up to `lost_through`. `housekeeping` may be constructed later than this object, and is destroyed first.
  Archive(const io::World& world, const Options& options, base::LogIndex lost_through, Housekeeping& housekeeping);

  // Takes over segments that the WAL no longer needs, in order.
  void take(const std::vector<ClosedSegment>& segments);
  // Implements Wal::keep_behind().
  void keep_behind(std::optional<base::LogIndex> index);
  // A snapshot replaces all entries up to `index`. Some of them may have conflicted with it, or were never stored here.
  void lose_through(base::LogIndex index);
  // Called when housekeeping has measured the free disk space.
  void on_free_bytes();

  base::LogIndex lost_through() const { return lost_through_; }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t bytes_max() const { return bytes_max_; }

  // Implements Wal::read(). `segments` are the WAL's live segments.
  void read(base::LogIndex first, std::uint64_t bytes_max, const Segments& segments, EntryReader& reader);
  bool is_reading() const { return reading_.reader != nullptr; }

 private:
  struct ReadJob final : io::Job {
    explicit ReadJob(Archive& archive) : owner(archive) {}
    void run() override { found = load(); }
    void finished() override;
    base::Result<std::vector<base::Entry>> load();

    Archive& owner;
    EntryReader* reader = nullptr;  // null: nothing is being read
    // Owned by the job while it runs.
    std::optional<ClosedSegment> segment;
    base::LogIndex first;
    std::uint64_t bytes_max = 0;
    base::Result<std::vector<base::Entry>> found;
  };

  // Drops the oldest segments while they are not needed or do not fit.
  void retire_unneeded_segments();

  io::Observer& observer_;
  io::RetryingDisk disk_;  // for the job
  const Options& options_;
  Housekeeping& housekeeping_;
  std::optional<base::LogIndex> behind_;  // nullopt: no follower needs any
  std::deque<ClosedSegment> kept_;
  std::uint64_t bytes_ = 0;  // the total size of their files
  std::uint64_t bytes_max_;
  base::LogIndex lost_through_;
  ReadJob reading_{*this};
};

}  // namespace wal
