// io/recording/context.h: what the parts of one taped world share.
#pragma once

#include <cstdint>
#include <string_view>

#include "io/recording/log.h"
#include "io/redaction.h"
#include "io/world.h"

namespace io::recording {

// Hears the streams of a member that is played.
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
  const io::World* inner = nullptr;    // who answers; null: the tape does
  io::Observer* audience = nullptr;    // hears what the member says
  Redaction* redaction = nullptr;      // while writing
  FileCopies* files = nullptr;         // while playing a tape that is not complete
  JobStacks* stacks = nullptr;         // while playing
  TrafficObserver* wiretap = nullptr;  // likewise
  // A complete tape also has what was read from files, and the events. A daemon cannot afford that.
  bool is_complete = true;
  std::uint64_t next_object = 1;  // in the order of making on the loop, the same in both directions

  std::uint64_t take_object() { return next_object++; }
  // On the loop. The member may write the secret, so a hash of what it writes would tell something of it, and differ in a replay.
  void on_secret() { log.strand().keeps_content = false; }
};

}  // namespace io::recording
