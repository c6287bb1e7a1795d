// core/replica/driver.h: what all parts of a replica share: Raft, the WAL that persists it, and the end of the turn.
//
//   booting -> running -> fenced (repair.h)      any -> stopped
//
// A part gives Raft an input with step(). The replica then performs the output, and in doing so may call any part, also the one that has
// made the step.
//
// Invariants:
//   - The replica begins to perform each output before Raft gets the next input.
//   - A replica that is fenced or has stopped stays so. Only one with a RepairListener can be fenced.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "core/raft/raft.h"
#include "core/replica/log_writer.h"
#include "core/replica/options.h"
#include "core/replica/state_machine.h"
#include "core/replica/timeline.h"
#include "core/replica/transport.h"
#include "io/callback.h"
#include "io/world.h"

namespace replica::inline lockstep_internal {

class Driver {
 public:
  // The replica's own functions.
  struct Callbacks {
    io::Callback perform;
    io::Callback end_turn;
    io::CallbackOf<void(const base::Error& error)> on_store_failed;  // it fences or stops the replica
  };

  // All references outlive it. `its_transport` may be null for a single member.
  Driver(const io::World& its_world, Options its_options, StateMachine& its_machine, Transport* its_transport, Callbacks callbacks);

  const io::World& world;
  const Options options;
  StateMachine& machine;
  Transport* const transport;
  wal::Identity identity;  // once the WAL has been read
  Timeline timeline;

  // Both are called once, in any order.
  void start_raft(raft::Remembered remembered);
  void open_log(wal::Recovered recovered, LogWriterListener& listener);
  // Destroys the log writer, whose jobs may refer to the parts.
  void destroy_log() { writer_.reset(); }
  void fence() { is_fenced_ = true; }
  void stop();

  bool has_raft() const { return raft_ != nullptr; }
  bool has_log() const { return writer_ != nullptr; }
  bool is_running() const { return has_raft() && !is_stopped_; }  // also while it is fenced
  bool is_fenced() const { return is_fenced_; }
  bool is_stopped() const { return is_stopped_; }

  // These require has_raft(), or has_log().
  raft::Raft& raft() { return *raft_; }
  const raft::Raft& raft() const { return *raft_; }
  bool leads() const { return raft_->role() == raft::Role::leader; }
  LogWriter& writer() { return *writer_; }
  const LogWriter& writer() const { return *writer_; }

  void step(const raft::Input& input);
  // The two halves of step(), for a caller that must act on the output first.
  const raft::Output& begin_step(const raft::Input& input);
  void finish_step();
  // That of the last step.
  raft::Output& output() { return output_; }

  // Requests the end of this turn.
  void wake() {
    if (!std::exchange(is_awake_, true)) world.loop.at_end_of_turn(hook_);
  }
  // Requests another turn. Repeated calls before the end of a turn count once.
  void hurry();
  // Requests another turn for a replica that has stopped.
  void request_last_turn() { world.loop.on_next_turn(hook_); }
  bool is_awake() const { return is_awake_; }
  // Runs `work`, and ignores its calls of wake(). The caller runs or requests the end of the turn itself.
  void without_waking(io::Callback work);

  void on_store_failed(const base::Error& error) { callbacks_.on_store_failed(error); }
  // Reports a message that no correct member sends.
  void report_invalid(base::MemberId from, std::string_view why) const;
  void check_invariants() const;

 private:
  void on_end_of_turn();

  const Callbacks callbacks_;
  std::unique_ptr<raft::Raft> raft_;
  raft::Output output_;  // reused, so that a step need not allocate
  std::unique_ptr<LogWriter> writer_;
  bool is_within_step_ = false;  // between its two halves
  bool is_fenced_ = false;
  bool is_stopped_ = false;
  bool is_awake_ = false;
  bool is_hurried_ = false;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace replica
