// storage/sqlite/scrubber.h: schedules the slices of the scrub (scrub.h), and judges their results.
//
//   off -> waiting -> due -> running -> waiting ...
//                      ^        |
//                      +--------+  a suspect page is read again once a checkpoint has copied all of `-wal`
//
// Invariants:
//   - No slice runs before the first complete checkpoint, or after one that ran out of space. Until then a page may be torn.
//   - A mismatch counts as damage only while `-wal` holds no newer copy of the page.
//   - The timer is armed exactly while the scrubber waits, and it does not wait while it has a suspect.
#pragma once

#include <cstdint>

#include "core/base/result.h"
#include "io/callback.h"
#include "io/clock.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/scrub.h"

namespace sqlite::inline lockstep_internal {

class Scrubber {
 public:
  enum class Verdict : std::uint8_t {
    none,
    suspect,  // only a complete checkpoint can decide
    failed,   // status() has the error, and the scrubber is off
  };

  // Both references outlive it. `on_due` runs when is_ready() may have become true, and `on_sliced` when a slice has ended.
  Scrubber(io::Clock& clock, const BackendOptions& options, io::Callback on_due, io::Callback on_sliced)
      : clock_(clock), options_(options), on_due_(on_due), job_(on_sliced) {}

  void start();
  void stop();
  void on_checkpoint(bool is_complete, bool has_shortage);

  // `is_wal_copied` says that the last checkpoint was complete, and nothing was written since.
  bool is_ready(bool is_wal_copied) const;
  // Returns the job for the store worker. Requires: is_ready().
  io::Job& begin_slice(Store& store, Writer& writer);
  const base::Status& status() const { return job_.status(); }
  // Call it when the slice has ended.
  Verdict end_slice(bool is_wal_copied);

  void check_invariants() const;

 private:
  enum class Stage : std::uint8_t { off, waiting, due, running };

  void wait(base::Duration delay);
  void on_timer();

  io::Clock& clock_;
  const BackendOptions& options_;
  const io::Callback on_due_;
  ScrubJob job_;
  Stage stage_ = Stage::off;
  bool is_file_whole_ = false;  // no page of the database file is torn
  bool has_suspect_ = false;    // a page does not match its checksum, and may have a newer copy in `-wal`
  int failure_count_ = 0;       // in a row
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace sqlite
