// sim/node/scenario/recorded_process.h: records a member's process, and replays the recording after the process ends.
//
// This is an oracle: a member's behaviour must depend only on the inputs from its world. The application decides what the
// recording redacts.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "io/recording/world.h"
#include "sim/node/scenario/member_setup.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

struct RecordingCounts {
  std::uint64_t lives = 0;
  std::uint64_t inputs = 0;
  std::uint64_t turns = 0;
};

class RecordedProcess {
 public:
  static constexpr std::string_view kName = "tape";

  // Call in the first turn of the process. All references must outlive this object. Anything that runs on world() must be destroyed first.
  RecordedProcess(const io::World& outer, std::uint32_t machine, const MemberSetup& setup, Findings& findings, RecordingCounts& counts);
  RecordedProcess(const RecordedProcess&) = delete;
  RecordedProcess& operator=(const RecordedProcess&) = delete;
  ~RecordedProcess();

  const io::World& world() const { return recording_.world(); }
  // Call in a turn, just before stopping the server or planning its restart.
  void on_stop() { recording_.mark(0); }
  void on_planned_restart() { recording_.mark(1); }
  // Call before destroying the server.
  void end() { recording_.end(); }

 private:
  io::recording::MemoryRecording tape_;
  const std::shared_ptr<io::Redaction> redaction_;
  io::recording::Recording recording_;
  const std::uint32_t machine_;
  const MemberSetup& setup_;
  Findings& findings_;
  RecordingCounts& counts_;
};

}  // namespace sim
