// storage/wal/archive.h: segments that the log itself needs no more, kept on the disk for members that lag, and read for them.
//
//   the log's segments -> kept here, while somebody needs them -> spares, or gone
//
// They take no more than so many bytes, and leave half of the disk's room to others: the oldest go first. Nothing durable says that they are
// kept. To a start they are spares, which it removes unread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "io/retrying_disk.h"
#include "io/world.h"
#include "storage/wal/housekeeping.h"
#include "storage/wal/segments.h"

namespace wal {

class Archive {
 public:
  // `lost_through`: of entries up to there no segment is left. `housekeeping` may be made later, and goes first.
  Archive(const io::World& world, const Options& options, base::LogIndex lost_through, Housekeeping& housekeeping);

  // Segments of which the log needs nothing more, in order.
  void take(const std::vector<ClosedSegment>& segments);
  // As Wal::keep_behind().
  void keep_behind(std::optional<base::LogIndex> index);
  // A snapshot takes the place of everything up to there: some of it may have lost, or never been here.
  void lose_through(base::LogIndex index);
  // Housekeeping has looked at the disk.
  void on_free_bytes();

  base::LogIndex lost_through() const { return lost_through_; }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t bytes_max() const { return bytes_max_; }

  // As Wal::read(). `segments` are the log's.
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
    // The job's while it runs.
    std::optional<ClosedSegment> segment;
    base::LogIndex first;
    std::uint64_t bytes_max = 0;
    base::Result<std::vector<base::Entry>> found;
  };

  // The oldest ones go: those that nobody needs, and those for which there is no room.
  void let_go();

  io::Observer& observer_;
  io::RetryingDisk disk_;  // for the job
  const Options& options_;
  Housekeeping& housekeeping_;
  std::optional<base::LogIndex> behind_;  // none: nobody needs any
  std::deque<ClosedSegment> kept_;
  std::uint64_t bytes_ = 0;  // of their files
  std::uint64_t bytes_max_;
  base::LogIndex lost_through_;
  ReadJob reading_{*this};
};

}  // namespace wal
