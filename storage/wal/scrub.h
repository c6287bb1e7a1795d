// storage/wal/scrub.h: verifies the checksums of one WAL segment after the other, while the log's entries are still in memory.
//
// Reads go through the kernel's page cache, so corruption on the device is found only when the kernel reads the page from it again.
#pragma once

#include "io/world.h"
#include "storage/wal/scan.h"
#include "storage/wal/segments.h"

namespace wal::inline lockstep_internal {

class ScrubListener {
 public:
  // Returns the next segment to check, as Segments::at_or_after() does. Batches from `batches_end` on are not checked.
  virtual ClosedSegment to_scrub(SegmentNumber from) const = 0;
  // This is also called after stop(), for the segment that was being read.
  virtual void on_scrubbed(SegmentNumber segment, base::Status status) = 0;

 protected:
  ~ScrubListener() = default;
};

class Scrub final : private io::Job {
 public:
  // All references outlive it.
  Scrub(const io::World& world, const Options& options, ScrubListener& listener) : world_(world), options_(options), listener_(listener) {}
  Scrub(const Scrub&) = delete;
  Scrub& operator=(const Scrub&) = delete;

  // `queue` is the one that retires segments, so none goes while it is read.
  void start(io::WorkQueue& queue);
  void stop();
  bool is_busy() const { return is_busy_; }

 private:
  void on_timer();
  void run() override;
  void finished() override;
  base::Status verify(Reads reads) const;

  const io::World& world_;
  const Options& options_;
  ScrubListener& listener_;
  io::WorkQueue* queue_ = nullptr;  // null: stopped
  bool is_busy_ = false;
  // The job owns these while it runs.
  ClosedSegment segment_;
  base::Status status_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace wal
