// sim/report/words.h: plans, and what members say to each other, in words for somebody who sees this for the first time.
#pragma once

#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/raft/message.h"
#include "sim/plan/plan.h"
#include "sim/report/story.h"

namespace sim::inline lockstep_internal {

std::string seconds_text(base::Duration time);  // `3.201 s`, `12 ms`

// What happens, to whom and for how long; when stands elsewhere. `m2 loses power during a sync of its WAL and restarts 1.2 s later`
std::string to_words(const Action& action);
std::string to_words(const Broken& broken);
// `50 per million disk writes fail`. Of a name that nobody knows: the name and the number.
std::string rate_words(std::string_view name, std::uint64_t per_million);

// What a single thing that happened by chance is, by the purpose of its decision (io/sim/decisions.h); one that nobody knows as it is.
std::string chance_words(std::string_view purpose);
// `entry 4 (term 1)`
std::string entry_text(base::EntryId id);
// `2 (up to index 17)`: the second that the member works on
std::string store_text(const base::StoreMark& mark);

struct MessageWords {
  MessageKind kind = MessageKind::other;
  std::string text;
};
MessageWords to_words(const raft::Message& message);

// What an oracle of the engine watches over; empty for one of a tenant.
std::string_view promise_of(std::string_view oracle);

}  // namespace sim
