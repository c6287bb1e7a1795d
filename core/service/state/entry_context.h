// core/service/state/entry_context.h: what the parts of the machine (machine.h) share while they apply one entry.
//
// A read and the trial of a write have a context too. They run *outside the log*: nothing commits their changes, and no skip concerns them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/replica/state_machine.h"
#include "core/service/answer.h"
#include "core/service/command.h"
#include "core/service/state/crash_tables.h"
#include "core/service/state/earlier/earlier_rules.h"
#include "core/service/state/sessions.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

struct EntryContext {
  struct SkippedStep {
    std::string key;  // set for a timer
    Crash crash;
  };

  bool is_in_log() const { return logged != nullptr; }
  bool is_step_skipped() const { return skipped_steps.contains(step); }
  // Sets the answer. The result is a success, because the member goes on.
  base::Status refuse(const rpc::Status& why) {
    answer = Answer::error(why);
    return {};
  }

  Transaction& rows;
  const EarlierRules* const earlier;  // null under today's rules
  const Command& command;
  const std::string_view caller;
  Answer& answer;
  const replica::Command* const logged = nullptr;  // null outside the log
  const bool has_client = true;                    // a call on this member waits for the answer
  const bool is_reported = false;                  // this member writes the handlers' log lines and metrics

  std::uint64_t step = 0;                                   // the position of the running handler among those of the entry
  std::map<std::uint64_t, SkippedStep> skipped_steps = {};  // those up to `step` that the cluster has skipped
};

}  // namespace service
