// io/tape/context.h: what the parts of one taped world share.
#pragma once

#include <cstdint>
#include <string_view>

#include "io/blanking.h"
#include "io/tape/log.h"
#include "io/world.h"

namespace io::tape {

// Hears the streams of a member that is played.
class Wiretap {
 public:
  virtual void on_opened(std::uint64_t stream, Blanking::Origin origin) = 0;
  virtual void on_read(std::uint64_t stream, std::string_view bytes) = 0;
  virtual void on_written(std::uint64_t stream, std::string_view bytes) = 0;
  virtual void on_gone(std::uint64_t stream) = 0;

 protected:
  ~Wiretap() = default;
};

// Any pointer may be null.
struct Context {
  Log& log;
  const io::World* inner = nullptr;  // who answers; null: the tape does
  io::Observer* audience = nullptr;  // hears what the member says
  Blanking* blanking = nullptr;      // while writing
  FileCopies* files = nullptr;       // while playing a tape that is not complete
  JobStacks* stacks = nullptr;       // while playing
  Wiretap* wiretap = nullptr;        // likewise
  // A complete tape also has what was read from files, and the events. A daemon cannot afford that.
  bool is_complete = true;
  std::uint64_t next_object = 1;  // in the order of making on the loop, the same in both directions

  std::uint64_t take_object() { return next_object++; }
  // On the loop. The member may write the secret, so a hash of what it writes would tell something of it, and differ in a replay.
  void on_secret() { log.strand().keeps_content = false; }
};

}  // namespace io::tape
