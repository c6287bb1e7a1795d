// core/replica/evaluator.h: lets a leader's state machine decide what the log gets for each command (docs/decisions/0034-outcomes.md).
//
//   propose() -> the leader's queue -> evaluate() -> the log -> StateMachine::apply() on every member
//
// Invariants:
//   - The queue holds only commands as they were proposed. What evaluate() has made of one is never queued or forwarded.
//   - If the verdict is `append`, the entry gets exactly the ID that evaluate() was given. Raft cannot refuse it, but a later leader may
//     replace it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/replica/state_machine.h"
#include "io/callback.h"

namespace replica::inline lockstep_internal {

class Evaluator {
 public:
  struct Verdict {
    enum class Kind : std::uint8_t {
      append,
      hold,   // the command stays in the queue, and later ones may pass it. The replica asks again after the next entry or tick,
              // or after `on_ready`
      pause,  // it takes long. The replica asks its followers to allow `pause`, and then asks again
      drop,   // no member could apply it
    };
    Kind kind = Kind::append;
    base::Duration pause{};  // with `append`: the pause that it has relied on, if any
  };

  // `command.id` is the place of the next entry, and `allowed_pause` what the followers have been asked for. With `append`, it has added the
  // entry's command to `record`. It must not call the replica. An error is the disk's, and the member must stop.
  virtual base::Result<Verdict> evaluate(const Command& command, base::Duration allowed_pause, std::string& record) = 0;

  // Once this is true, it stays so. The leader then sends a snapshot in place of any entry up to the last one that lacks its outcome, because
  // a member that comes much later might compute another.
  virtual bool logs_outcomes() const = 0;
  virtual bool lacks_outcome(std::string_view command) const = 0;

  // The replica sets it. The evaluator calls it, outside evaluate(), if a command that it has held can go on.
  io::Callback on_ready = [] {};

 protected:
  ~Evaluator() = default;
};

}  // namespace replica
