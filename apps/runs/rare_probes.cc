#include "apps/runs/rare_probes.h"

namespace runs {

namespace {

struct Lucky {
  base::Mark mark;
  std::string_view what_it_takes;
};
constexpr Lucky kLucky[] = {
    {base::Mark::snapshot_replaced_longer_log, "somebody has more entries than a snapshot, and all of them have lost against it"},
    {base::Mark::snapshot_was_old, "what a snapshot brings is committed here by another leader while it is offered"},
    {base::Mark::snapshot_not_taken, "somebody is to send a snapshot while he installs one himself"},
    {base::Mark::transferee_left_group, "the next leader is removed in the milliseconds of the hand-over"},
    {base::Mark::range_lost_store, "a snapshot takes the store's place between two parts of one stream"},
    {base::Mark::recall_failed, "a leader cannot read back the very entries that a lagging member needs next"},
    {base::Mark::connection_ended_for_memory, "a client takes nothing for half a minute, and others wait for its memory just then"},
    {base::Mark::backup_untaken, "a client with a small window rests for longer than a member with a small queue waits"},
};

}  // namespace

std::string_view luck_for(base::Mark mark) {
  for (const Lucky& lucky : kLucky) {
    if (lucky.mark == mark) return lucky.what_it_takes;
  }
  return {};
}

}  // namespace runs
