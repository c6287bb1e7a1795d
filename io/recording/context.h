// io/recording/context.h: the state that the parts of a recording or replaying world share.
#pragma once

#include <cstdint>
#include <string_view>

#include "io/recording/log.h"
#include "io/redaction.h"
#include "io/world.h"

namespace io::recording::inline lockstep_internal {

// Observes the stream traffic of a member during replay.
class TrafficObserver {
 public:
  virtual void on_opened(std::uint64_t stream, Redaction::Origin origin) = 0;
  virtual void on_read(std::uint64_t stream, std::string_view bytes) = 0;
  virtual void on_written(std::uint64_t stream, std::string_view bytes) = 0;
  virtual void on_gone(std::uint64_t stream) = 0;

 protected:
  ~TrafficObserver() = default;
};

// Any pointer may be null.
struct Context {
  Log& log;
  const io::World* inner = nullptr;    // the recorded world; null during replay
  io::Observer* audience = nullptr;    // receives the member's events and log lines
  Redaction* redaction = nullptr;      // while recording
  FileCopies* files = nullptr;         // while replaying a recording that is not complete
  JobStacks* stacks = nullptr;         // while replaying
  TrafficObserver* traffic = nullptr;  // while replaying
  // A complete recording also contains file reads and events. That is too expensive for a daemon.
  bool is_complete = true;
  std::uint64_t next_object = 1;  // objects are numbered in order of creation on the loop, in recording and replay

  std::uint64_t take_object() { return next_object++; }
  // Call it on the loop. The member may write the secret, so a hash of its output would leak information and differ in a replay.
  void on_secret() { log.strand().keeps_content = false; }
};

}  // namespace io::recording
