// apps/lib/runs/campaign/cause.h: decides which failures belong to one finding.
//
// The simulator cannot know a failure's real cause. It takes the oracle, and the message without the details that vary between runs.
#pragma once

#include <map>
#include <string>

#include "apps/lib/runs/campaign/results.h"
#include "sim/verdict.h"

namespace runs::campaign::inline lockstep_internal {

struct Cause {
  std::string id;  // the same in every shard, and usable as a file name
  std::string text;
};

// One bug can produce countless different messages. So an oracle that has ten `findings` gets only one more, for all other messages.
Cause cause_of(const sim::Verdict& verdict, const std::map<std::string, Finding>& findings);

}  // namespace runs::campaign
