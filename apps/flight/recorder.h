// apps/flight/recorder.h: the flight recorder of a daemon (docs/operating/flight-recorder.md).
//
// The member comes first. Whatever goes wrong with the recording is a line in the log, and the member goes on without it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "apps/flight/external_inputs.h"
#include "apps/flight/fatal_signals.h"
#include "apps/flight/old_pages.h"
#include "apps/flight/recording_writer.h"
#include "core/etcd/redaction/redaction.h"
#include "io/recording/world.h"

namespace flight {

struct RecorderOptions {
  std::uint64_t bytes_max = 0;  // of the tape; 0: nothing is recorded
  std::string data_directory;
  std::string shelf;
  Head head;  // without its time and its files
};

// What a server is made with.
struct RecordedEnvironment {
  io::World world;
  etcd::ServerConfig config;
  etcd::HostNames* names = nullptr;
  etcd::ClusterFinder* finder = nullptr;  // may stay null
};

class Recorder final : private CrashListener {
 public:
  // On the loop's thread, before its first turn. Deals with the recording of the process before. All of `real` outlives the recorder.
  Recorder(RecordedEnvironment real, const RecorderOptions& options);
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // The real ones, if nothing is recorded.
  const RecordedEnvironment& surroundings() const { return taped_ ? *taped_ : real_; }

  // Right before the server is started or stopped, and right after the level of the log has changed.
  void mark(Mark mark);
  void on_turn_over(base::Duration length);
  void end(End how);

 private:
  base::Status begin(const RecorderOptions& options);
  void discard();
  void on_crash(std::string_view text, bool is_from_outside) override;

  RecordedEnvironment real_;
  const std::string path_;
  const std::thread::id loop_thread_ = std::this_thread::get_id();
  CopyOnWriteDisk disk_;
  const io::World below_;
  etcd::redaction::Redaction redaction_{etcd::redaction::Scope::secrets};
  std::optional<RecordingWriter> writer_;
  std::optional<io::recording::Recording> recording_;
  std::optional<RecordedLookups> lookups_;
  std::optional<RecordedEnvironment> taped_;
  std::optional<FatalSignals> signals_;
  bool has_told_end_ = false;
};

}  // namespace flight
