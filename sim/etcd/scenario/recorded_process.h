// sim/etcd/scenario/recorded_process.h: the life of a member's process, recorded, and played again when it is over.
//
// It is an oracle: a member is a function of what its world tells it, and of nothing else. A third of the tapes each have
// every byte, fillers for secrets as those of a daemon, and fillers for values too as an export.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/etcd/config.h"
#include "core/etcd/redaction/redaction.h"
#include "io/recording/world.h"
#include "sim/verdict.h"

namespace sim::etcd {

struct RecordingCounts {
  std::uint64_t lives = 0;
  std::uint64_t inputs = 0;
  std::uint64_t turns = 0;
};

class RecordedProcess {
 public:
  static constexpr std::string_view kName = "tape";

  // In the first turn of the life. All references outlive it. What runs on world() is gone when this is destroyed.
  RecordedProcess(const io::World& outer, std::uint32_t machine, ::etcd::ServerConfig config, Findings& findings, RecordingCounts& counts);
  RecordedProcess(const RecordedProcess&) = delete;
  RecordedProcess& operator=(const RecordedProcess&) = delete;
  ~RecordedProcess();

  const io::World& world() const { return recording_.world(); }
  // In a turn, right before the server is told to stop.
  void on_stop() { recording_.mark(0); }
  // Before the server goes.
  void end() { recording_.end(); }

 private:
  io::recording::MemoryRecording tape_;
  std::optional<::etcd::redaction::Redaction> redaction_;
  io::recording::Recording recording_;
  const std::uint32_t machine_;
  const ::etcd::ServerConfig config_;
  Findings& findings_;
  RecordingCounts& counts_;
};

}  // namespace sim::etcd
