// apps/lib/flight/recorder.h: the daemon's flight recorder (docs/operating/flight-recorder.md).
//
// The member has priority. If recording fails, the recorder logs the error and the member continues without it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "apps/lib/flight/copy_on_write_disk.h"
#include "apps/lib/flight/external_inputs.h"
#include "apps/lib/flight/fatal_signals.h"
#include "apps/lib/flight/recording_writer.h"
#include "io/recording/world.h"
#include "io/redaction.h"

namespace flight::inline lockstep_internal {

struct RecorderOptions {
  std::uint64_t bytes_max = 0;  // the size limit of the input log, or with `renews` of all recordings; 0: recording is disabled
  std::string data_directory;
  std::string shelf;
  Head head;                           // the recorder fills in the start time and the files
  io::Redaction* redaction = nullptr;  // outlives the recorder; null: secrets are recorded too
  bool renews = false;
  std::uint64_t renewals = 0;  // so far
};

// The dependencies of a node::Server.
struct RecordedEnvironment {
  io::World world;
  node::Config config;
  node::HostNames* names = nullptr;
  node::ClusterFinder* finder = nullptr;  // may be null
};

class Recorder final : private CrashListener {
 public:
  // Construct it on the event loop's thread, before the first turn. It keeps or removes the previous process's recording. Everything in
  // `real` must outlive the recorder.
  Recorder(RecordedEnvironment real, const RecorderOptions& options);
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // The dependencies to give to the server: the recording wrappers, or the real ones if recording is off.
  const RecordedEnvironment& surroundings() const { return recorded_ ? *recorded_ : real_; }

  // A quarter of the input log's space is left for the time that a renewal may have to wait.
  bool needs_renewal() const { return writer_ ? writer_->free_bytes() < tape_bytes_max_ / 4 : lacks_disk_space_; }
  // Whether a new recording would have enough of the disk. Thread-safe.
  base::Status check_disk(std::uint64_t free_bytes_min = 2 * kFreeBytesMin) const;

  // Call it just before the server starts, stops or plans a restart, and just after the log level changes.
  void mark(Mark mark);
  void on_turn_over(base::Duration length);
  void end(End how);

 private:
  class Stats;

  base::Status open_archives(const base::Result<MemberFiles>& files);
  base::Status begin(const MemberFiles& files);
  void discard();
  void on_crash(std::string_view text, bool is_from_outside) override;

  const RecorderOptions options_;
  const std::string path_;
  const std::thread::id loop_thread_ = std::this_thread::get_id();
  KeptRecordings kept_;
  CopyOnWriteDisk disk_;
  RecordedEnvironment real_;  // on disk_, because archives need it even if recording is off
  std::uint64_t tape_bytes_max_ = 0;
  std::optional<RecordingWriter> writer_;
  std::optional<io::recording::Recording> recording_;
  std::optional<RecordedLookups> lookups_;
  std::optional<RecordedEnvironment> recorded_;
  std::optional<FatalSignals> signals_;
  bool has_logged_end_ = false;
  bool has_logged_excess_ = false;
  bool lacks_disk_space_ = false;
};

}  // namespace flight
