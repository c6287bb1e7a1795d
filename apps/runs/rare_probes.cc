#include "apps/runs/rare_probes.h"

namespace runs {

namespace {

struct RareProbe {
  base::Mark mark;
  std::string_view conditions;
};
constexpr RareProbe kRareProbes[] = {
    {base::Mark::snapshot_replaced_longer_log, "a member's log extends past a snapshot, and conflicts with it"},
    {base::Mark::snapshot_was_old, "another leader commits a snapshot's entries on the follower during the transfer"},
    {base::Mark::snapshot_not_taken, "a member must send a snapshot while it installs one"},
    {base::Mark::transferee_left_group, "the target of a leadership transfer is removed during the transfer"},
    {base::Mark::range_lost_store, "a snapshot replaces the store between two parts of one streamed range"},
    {base::Mark::recall_failed, "the leader fails to read the WAL entries that a lagging follower needs next"},
    {base::Mark::connection_ended_for_memory, "a client reads nothing for 30 s while other clients wait for its memory"},
    {base::Mark::backup_untaken, "a backup client with a small window pauses for longer than the member's timeout"},
};

}  // namespace

std::string_view why_rare(base::Mark mark) {
  for (const RareProbe& probe : kRareProbes) {
    if (probe.mark == mark) return probe.conditions;
  }
  return {};
}

}  // namespace runs
