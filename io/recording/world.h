// io/recording/world.h: a world that records all inputs to its member, and a world that replays them.
//
//   Recording recording(world, sink);       // wraps any world
//   Server server(recording.world(), …);
//   …
//   recording.end();
//
//   Playback playback(source, driver);
//   Server again(playback.world(), …);      // constructed and started like the first one
//   playback.play();                        // the same calls in the same order, without a network or a clock
//   playback.difference();                  // empty if the member made the same calls and wrote the same bytes
//
// A difference means that the member depends on something outside these interfaces, such as uninitialized memory, an address or a global
// variable.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "io/recording/context.h"
#include "io/recording/disk.h"
#include "io/recording/log.h"
#include "io/recording/loop.h"
#include "io/recording/network.h"
#include "io/recording/workers.h"
#include "io/world.h"

namespace io::recording::inline lockstep_internal {

class Random final : public io::Random, private io::ReplayHook {
 public:
  explicit Random(Context& context) : context_(context) {}
  std::uint64_t draw(std::string_view purpose, std::initializer_list<std::uint64_t> identity) override;
  std::uint64_t draw_secret(std::string_view purpose, std::initializer_list<std::uint64_t> identity) override;
  io::ReplayHook& replay_hook() override { return *this; }

 private:
  bool is_replaying() const override { return context_.log.is_playing(); }
  std::uint64_t number(std::uint64_t found) override;
  std::string text(std::string found) override;
  void enter() override { context_.log.enter_section(); }
  void leave() override { context_.log.leave_section(); }

  Context& context_;
};

// It has its own Measures, which the inner world does not see.
class Observer final : public io::Observer {
 public:
  explicit Observer(Context& context) : context_(context) {}
  void on_event(const io::Event& event) override;
  void reached(base::Mark mark) override;
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override;
  using io::Observer::log;
  using io::Observer::reached;

  // Call it within a turn, in recording and replay, when the inner observer's log level may have changed.
  void follow_level();

 private:
  [[gnu::noinline]] void compare(const io::Event& event);

  Context& context_;
};

// The components that Recording and Playback share.
struct Parts {
  explicit Parts(Context& context)
      : loop(context),
        clock(context, loop),
        disk(context, loop),
        network(context, loop),
        chance(context),
        workers(context, loop),
        observer(context),
        world{clock, loop, disk, network, chance, workers, observer} {}

  Loop loop;
  Clock clock;
  Disk disk;
  Network network;
  Random chance;
  Workers workers;
  Observer observer;
  const io::World world;
};

// See Context for the meaning of these fields.
struct RecordingOptions {
  bool is_complete = true;
  Redaction* redaction = nullptr;  // null: secrets are recorded too
};
struct PlaybackOptions {
  FileCopies* files = nullptr;
  JobStacks* stacks = nullptr;
  io::Observer* audience = nullptr;
  TrafficObserver* traffic = nullptr;
};

class Recording {
 public:
  // Construct it within a turn of `inner`. All arguments must outlive it.
  Recording(const io::World& inner, Sink& sink, const RecordingOptions& options = {});
  Recording(const Recording&) = delete;
  Recording& operator=(const Recording&) = delete;

  const io::World& world() const { return parts_.world; }
  Observer& observer() { return parts_.observer; }
  // Call it within a turn, before the host program calls the member. A replay passes both arguments to its Driver.
  void mark(std::uint64_t number, std::string_view bytes = {}) { parts_.loop.input(Entry::mark, number, bytes); }
  // Records a turn's length for the member's metrics. Call it between turns.
  void on_turn_over(base::Duration length);
  // Stops recording.
  void end() { log_.end(); }
  // The handler of a fatal signal calls these. They return whether this thread is running a job, and its records that the sink does not
  // have yet.
  bool is_in_job() { return log_.strand().id != kLoopStrand; }
  Chunk unwritten() { return {log_.strand().id, log_.strand().buffer.bytes()}; }

 private:
  Log log_;
  Context context_;
  Parts parts_{context_};
};

class Driver {
 public:
  virtual void on_mark(std::uint64_t number, std::string_view bytes) = 0;
  // Called at the start of each turn. Turns count from 1.
  virtual void on_turn(std::uint64_t /*turn*/, base::Instant /*now*/) {}
  // The recording has ended, or the replay has diverged. The member may be in the middle of a call, even in a job. If this returns, every
  // further call by the member fails. Requires: with JobStacks it does not return.
  virtual void on_over(const std::string& /*difference*/) {}

 protected:
  ~Driver() = default;
};

class Playback {
 public:
  // Begins the first turn. All arguments must outlive it.
  Playback(Source& source, Driver& driver, const PlaybackOptions& options = {});
  Playback(const Playback&) = delete;
  Playback& operator=(const Playback&) = delete;

  const io::World& world() const { return parts_.world; }
  Observer& observer() { return parts_.observer; }
  // Replays to the end of the recording or to the first difference. Call it once.
  void play();
  std::uint64_t input_count() const { return log_.input_count(); }
  std::uint64_t turn() const { return log_.turn(); }
  const std::string& difference() const { return log_.difference(); }

 private:
  bool step();
  bool perform(const Record& input);

  Driver& driver_;
  Log log_;
  Context context_;
  Parts parts_{context_};
};

}  // namespace io::recording
