#include "apps/lib/runs/rare_probes.h"

namespace runs::inline lockstep_internal {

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
    {base::Mark::store_closed_during_install, "a member is stopped in the milliseconds in which it switches to a received store"},
    {base::Mark::store_reading_cancelled, "a client cancels a backup or a hash of the store while one of its jobs runs"},
    {base::Mark::store_reading_interrupted, "a client saves a backup from a member that installs a snapshot at that moment"},
    {base::Mark::quota_alarm_timed_out, "a member proposes its NOSPACE alarm, and then has no quorum for a whole request timeout"},
    {base::Mark::lineage_proposed_again, "a leader loses its proposal of the lineage, and leads again before another one commits its own"},
    {base::Mark::restart_permission_expired, "a member is paused, or its handover stalls, just after it was permitted to restart"},
    {base::Mark::repair_fence_overtaken, "a member finds its store damaged while it installs an ordinary snapshot"},
    {base::Mark::repair_snapshot_declined,
     "a leader offers a snapshot to a fenced member before that member's survey has confirmed the repair"},
    {base::Mark::repair_survey_during_install, "a survey ends in the milliseconds in which the WAL switches to the repaired store"},
    {base::Mark::repair_replacement_outdated, "the leader changes during the one round trip in which a damaged member confirms its new ID"},
    {base::Mark::repair_promotion_outdated, "the leader changes during the one round trip in which a successor reports its state"},
    {base::Mark::service_wait_after_trial, "the service has a call that waits, and calls at two members compete for what it waits for"},
    {base::Mark::service_tick_abandoned, "the leader changes between the proposal of a tick and its commit"},
    {base::Mark::service_state_too_old, "a member joins, or has missed an upgrade, and runs a build with oldest_version()"},
    {base::Mark::unary_range_lost_store, "a snapshot replaces the store between two slices of a serializable Range"},
    {base::Mark::txn_lost_store, "a snapshot replaces the store between two slices of a serializable transaction"},
    {base::Mark::hash_lost_store, "a snapshot replaces the store between two slices of HashKV"},
    {base::Mark::watch_scan_lost_store, "a snapshot replaces the store while a watcher catches up"},
    {base::Mark::lease_expiry_outdated, "a client revokes a lease between the scan that finds it expired and the leader's revocation"},
    {base::Mark::lease_keys_changed, "a key is attached to a lease, or deleted, between two slices of TimeToLive"},
    {base::Mark::lock_watch_cancelled, "a compaction overtakes the watch of a waiting lock before it has caught up"},
    {base::Mark::standby_hash_overtaken, "a compaction that an earlier session proposed is applied while the standby hashes its store"},
    {base::Mark::standby_fence_outdated, "an operator aborts a promotion during the requests that precede its fence"},
};

}  // namespace

std::string_view why_rare(base::Mark mark) {
  for (const RareProbe& probe : kRareProbes) {
    if (probe.mark == mark) return probe.conditions;
  }
  return {};
}

}  // namespace runs
