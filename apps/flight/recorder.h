// apps/flight/recorder.h: the flight recorder of a daemon (docs/flight-recorder.md).
//
// The member comes first. Whatever goes wrong with the recording is a line in the log, and the member goes on without it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "apps/flight/fatal_signals.h"
#include "apps/flight/old_pages.h"
#include "apps/flight/outside.h"
#include "apps/flight/tape_writer.h"
#include "core/etcd/blanking/blanking.h"
#include "io/tape/world.h"

namespace flight {

struct RecorderOptions {
  std::uint64_t bytes_max = 0;  // of the tape; 0: nothing is recorded
  std::string data_directory;
  std::string shelf;
  Head head;  // without its time and its files
};

// What a server is made with.
struct Surroundings {
  io::World world;
  etcd::ServerConfig config;
  etcd::HostNames* names = nullptr;
  etcd::ClusterFinder* finder = nullptr;  // may stay null
};

class Recorder final : private CrashListener {
 public:
  // On the loop's thread, before its first turn. Deals with the recording of the process before. All of `real` outlives the recorder.
  Recorder(Surroundings real, const RecorderOptions& options);
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // The real ones, if nothing is recorded.
  const Surroundings& surroundings() const { return taped_ ? *taped_ : real_; }

  // Right before the server is started or stopped, and right after the level of the log has changed.
  void mark(Mark mark);
  void on_turn_over(base::Duration length);
  void end(End how);

 private:
  base::Status begin(const RecorderOptions& options);
  void discard();
  void on_crash(std::string_view text, bool is_from_outside) override;

  Surroundings real_;
  const std::string path_;
  const std::thread::id loop_thread_ = std::this_thread::get_id();
  KeepingDisk disk_;
  const io::World below_;
  etcd::blanking::Blanking blanking_{etcd::blanking::Scope::secrets};
  std::optional<TapeWriter> writer_;
  std::optional<io::tape::Recording> recording_;
  std::optional<TapedLookups> lookups_;
  std::optional<Surroundings> taped_;
  std::optional<FatalSignals> signals_;
  bool has_told_end_ = false;
};

}  // namespace flight
