#include "apps/lib/runs/up_to_crash.h"

#include <string>

#include "apps/lib/runs/child_process.h"
#include "apps/lib/runs/command_table.h"

namespace runs::inline lockstep_internal {

sim::RunOptions story_of(const Attempt& attempt) {
  sim::RunOptions options;
  options.keep_story = true;
  options.turns_max = attempt.turns_max;
  options.turn_begun = attempt.turn_begun;
  return options;
}

std::optional<int> run_up_to_crash(std::uint64_t turns_max, const std::function<int(const Attempt&)>& work, double hang_seconds) {
  // What the code under test did last is known even if it ended its own process.
  const auto attempt = [&](const ParentLink& parent) {
    return finish_output(work({turns_max, parent.turn_begun(), std::nullopt, [&parent] { parent.end_watch(); }}));
  };
  ChildProcess first(attempt, hang_seconds, Stderr::forwarded);
  first.wait_for_end();
  if (first.result() || first.last_turn() <= 1) return first.result();
  sim::Verdict died = first.failure();
  died.message.insert(0, "in turn " + std::to_string(first.last_turn()) + " ");
  // The turns before that one are known to end.
  ChildProcess second([&](const ParentLink&) { return finish_output(work({first.last_turn() - 1, nullptr, died})); }, 0, Stderr::forwarded);
  second.wait_for_end();
  return second.result();
}

}  // namespace runs
