#include "core/base/mark.h"

#include "core/base/assert.h"

namespace base::inline lockstep_internal {

namespace {

struct Described {
  std::string_view name;
  MarkNeeds needs;
};

Described describe(Mark mark) {
  using enum MarkNeeds;
  switch (mark) {
    case Mark::pre_vote_refused_as_led: return {"pre_vote_refused_as_led", group};
    case Mark::vote_refused_as_led: return {"vote_refused_as_led", group};
    case Mark::pre_vote_refused_for_log: return {"pre_vote_refused_for_log", group};
    case Mark::vote_refused_for_log: return {"vote_refused_for_log", group};
    case Mark::vote_refused_as_given: return {"vote_refused_as_given", group};
    case Mark::vote_given_up_own_campaign: return {"vote_given_up_own_campaign", group};
    case Mark::election_lost: return {"election_lost", group};
    case Mark::election_split: return {"election_split", group};
    case Mark::campaign_waits_for_own_vote: return {"campaign_waits_for_own_vote", member};
    case Mark::candidate_met_leader: return {"candidate_met_leader", group};
    case Mark::leader_met_later_term: return {"leader_met_later_term", group};
    case Mark::leader_without_quorum: return {"leader_without_quorum", group};
    case Mark::conflict_truncated: return {"conflict_truncated", group};
    case Mark::append_rejected_again: return {"append_rejected_again", group};
    case Mark::rejection_was_old: return {"rejection_was_old", group};
    case Mark::commit_before_own_disk: return {"commit_before_own_disk", group};
    case Mark::commit_waits_for_own_term: return {"commit_waits_for_own_term", member};
    case Mark::written_and_lost: return {"written_and_lost", group};
    case Mark::entries_recalled: return {"entries_recalled", group};
    case Mark::recall_failed: return {"recall_failed", group};
    case Mark::snapshot_was_here: return {"snapshot_was_here", group};
    case Mark::snapshot_replaced_longer_log: return {"snapshot_replaced_longer_log", group};
    case Mark::snapshot_was_old: return {"snapshot_was_old", group};
    case Mark::transfer_waits_for_log: return {"transfer_waits_for_log", group};
    case Mark::transfer_given_up: return {"transfer_given_up", group};
    case Mark::campaign_was_asked: return {"campaign_was_asked", group};
    case Mark::proposal_while_handing_over: return {"proposal_while_handing_over", group};
    case Mark::proposal_beyond_uncommitted: return {"proposal_beyond_uncommitted", group};
    case Mark::read_parked: return {"read_parked", group};
    case Mark::group_change_refused: return {"group_change_refused", change};
    case Mark::joint_left_by_other_leader: return {"joint_left_by_other_leader", change};
    case Mark::group_change_undone: return {"group_change_undone", change};
    case Mark::leader_removed_itself: return {"leader_removed_itself", change};
    case Mark::removed_campaigns: return {"removed_campaigns", change};
    case Mark::transferee_left_group: return {"transferee_left_group", change};
    case Mark::gate_unapplied: return {"gate_unapplied", member};
    case Mark::gate_kept: return {"gate_kept", member};
    case Mark::apply_waits_for_store: return {"apply_waits_for_store", member};
    case Mark::readers_put_off: return {"readers_put_off", member};
    case Mark::log_cut_in_parts: return {"log_cut_in_parts", member};
    case Mark::apply_waits_for_own_log: return {"apply_waits_for_own_log", group};
    case Mark::append_without_room: return {"append_without_room", group};
    case Mark::proposal_passed_on: return {"proposal_passed_on", group};
    case Mark::passed_on_forgotten: return {"passed_on_forgotten", group};
    case Mark::disk_hands_over: return {"disk_hands_over", group};
    case Mark::write_replaced_in_queue: return {"write_replaced_in_queue", group};
    case Mark::promise_never_sent: return {"promise_never_sent", group};
    case Mark::read_asked_again: return {"read_asked_again", group};
    case Mark::snapshot_waits_for_another: return {"snapshot_waits_for_another", group};
    case Mark::snapshot_not_taken: return {"snapshot_not_taken", group};
    case Mark::snapshot_failed: return {"snapshot_failed", group};
    case Mark::snapshot_needless: return {"snapshot_needless", group};
    case Mark::snapshot_declined: return {"snapshot_declined", group};
    case Mark::snapshot_declined_busy: return {"snapshot_declined_busy", group};
    case Mark::snapshot_outlived_by_log: return {"snapshot_outlived_by_log", group};
    case Mark::log_cut_under_snapshot: return {"log_cut_under_snapshot", group};
    case Mark::proposals_slowed: return {"proposals_slowed", group};
    case Mark::answer_waits_for_memory: return {"answer_waits_for_memory", member};
    case Mark::stream_waits_for_memory: return {"stream_waits_for_memory", member};
    case Mark::call_refused_for_memory: return {"call_refused_for_memory", member};
    case Mark::connection_ended_for_memory: return {"connection_ended_for_memory", member};
    case Mark::caller_blamed: return {"caller_blamed", group};
    case Mark::call_refused_as_many_wait: return {"call_refused_as_many_wait", member};
    case Mark::overdue_requests_put_off: return {"overdue_requests_put_off", member};
    case Mark::message_lost_for_room: return {"message_lost_for_room", group};
    case Mark::peer_silent: return {"peer_silent", group};
    case Mark::lane_opened_anew: return {"lane_opened_anew", group};
    case Mark::snapshot_address_again: return {"snapshot_address_again", change};
    case Mark::snapshot_stalled: return {"snapshot_stalled", group};
    case Mark::snapshot_receiver_silent: return {"snapshot_receiver_silent", group};
    case Mark::snapshot_sender_silent: return {"snapshot_sender_silent", group};
    case Mark::snapshot_sink_failed: return {"snapshot_sink_failed", group};
    case Mark::stranger_cut_off: return {"stranger_cut_off", change};
    case Mark::caller_turned_away: return {"caller_turned_away", change};
    case Mark::log_tail_torn: return {"log_tail_torn", member};
    case Mark::log_tail_recycled: return {"log_tail_recycled", member};
    case Mark::log_tail_unproven: return {"log_tail_unproven", member};
    case Mark::log_rewritten_in_place: return {"log_rewritten_in_place", member};
    case Mark::log_rewritten_over: return {"log_rewritten_over", member};
    case Mark::log_segment_unused: return {"log_segment_unused", member};
    case Mark::log_creation_repeated: return {"log_creation_repeated", member};
    case Mark::log_segment_recycled: return {"log_segment_recycled", member};
    case Mark::log_waits_for_proof: return {"log_waits_for_proof", member};
    case Mark::log_batch_outsized: return {"log_batch_outsized", member};
    case Mark::log_segment_put_off: return {"log_segment_put_off", member};
    case Mark::log_spare_given_up: return {"log_spare_given_up", member};
    case Mark::log_failed_idle: return {"log_failed_idle", member};
    case Mark::log_reset_in_next_segment: return {"log_reset_in_next_segment", group};
    case Mark::store_creation_repeated: return {"store_creation_repeated", member};
    case Mark::store_wal_copied: return {"store_wal_copied", member};
    case Mark::store_copy_left: return {"store_copy_left", member};
    case Mark::store_without_space: return {"store_without_space", member};
    case Mark::compaction_resumed: return {"compaction_resumed", member};
    case Mark::compaction_overtaken: return {"compaction_overtaken", member};
    case Mark::range_overtaken: return {"range_overtaken", member};
    case Mark::store_batch_freed_in_parts: return {"store_batch_freed_in_parts", member};
    case Mark::store_volume_cleaned: return {"store_volume_cleaned", member};
    case Mark::store_generation_removed: return {"store_generation_removed", group};
    case Mark::store_checkpoint_waits: return {"store_checkpoint_waits", group};
    case Mark::store_row_was_cold: return {"store_row_was_cold", member};
    case Mark::store_snapshot_cut_off: return {"store_snapshot_cut_off", group};
    case Mark::range_lost_store: return {"range_lost_store", group};
    case Mark::watch_without_room: return {"watch_without_room", member};
    case Mark::watch_overtaken: return {"watch_overtaken", member};
    case Mark::watch_without_leader: return {"watch_without_leader", group};
    case Mark::lease_ends_put_off: return {"lease_ends_put_off", member};
    case Mark::lease_ends_piled_up: return {"lease_ends_piled_up", member};
    case Mark::lease_revokes_wait: return {"lease_revokes_wait", member};
    case Mark::lease_checkpoints_put_off: return {"lease_checkpoints_put_off", member};
    case Mark::lease_ends_spread: return {"lease_ends_spread", member};
    case Mark::renewals_not_received: return {"renewals_not_received", member};
    case Mark::renewals_put_off: return {"renewals_put_off", member};
    case Mark::renewals_untaken: return {"renewals_untaken", member};
    case Mark::watch_told_in_parts: return {"watch_told_in_parts", member};
    case Mark::watch_left_to_history: return {"watch_left_to_history", member};
    case Mark::txn_read_by_worker: return {"txn_read_by_worker", member};
    case Mark::txn_refused_as_many_wait: return {"txn_refused_as_many_wait", member};
    case Mark::answer_given_in_parts: return {"answer_given_in_parts", member};
    case Mark::tokens_looked_at_later: return {"tokens_looked_at_later", member};
    case Mark::waiting_client_dropped: return {"waiting_client_dropped", member};
    case Mark::observer_held_back: return {"observer_held_back", member};
    case Mark::backup_untaken: return {"backup_untaken", member};
    case Mark::removed_was_told: return {"removed_was_told", change};
    case Mark::group_told_by_others: return {"group_told_by_others", change};
    case Mark::change_at_other_leader: return {"change_at_other_leader", change};
    case Mark::added_id_was_removed: return {"added_id_was_removed", change};
    case Mark::join_list_refused: return {"join_list_refused", change};
    case Mark::store_close_waits_for_reads: return {"store_close_waits_for_reads", member};
    case Mark::store_cleaning_without_space: return {"store_cleaning_without_space", member};
    case Mark::store_closed_during_install: return {"store_closed_during_install", group};
    case Mark::store_reading_cancelled: return {"store_reading_cancelled", member};
    case Mark::store_reading_interrupted: return {"store_reading_interrupted", group};
    case Mark::quota_alarm_timed_out: return {"quota_alarm_timed_out", group};
    case Mark::transfer_won_by_other: return {"transfer_won_by_other", group};
    case Mark::change_sent_to_old_leader: return {"change_sent_to_old_leader", change};
    case Mark::lineage_record_outdated: return {"lineage_record_outdated", member};
    case Mark::lineage_write_failed: return {"lineage_write_failed", member};
    case Mark::lineage_proposed_again: return {"lineage_proposed_again", group};
    case Mark::restart_requests_collided: return {"restart_requests_collided", renewal};
    case Mark::restart_permission_expired: return {"restart_permission_expired", renewal};
    case Mark::read_survived_leader_change: return {"read_survived_leader_change", renewal};
    case Mark::repair_fence_overtaken: return {"repair_fence_overtaken", repair};
    case Mark::repair_snapshot_declined: return {"repair_snapshot_declined", repair};
    case Mark::repair_survey_during_install: return {"repair_survey_during_install", repair};
    case Mark::repair_replacement_outdated: return {"repair_replacement_outdated", repair};
    case Mark::repair_promotion_outdated: return {"repair_promotion_outdated", repair};
    case Mark::service_call_proposed_again: return {"service_call_proposed_again", service};
    case Mark::service_wait_after_trial: return {"service_wait_after_trial", service};
    case Mark::service_tick_abandoned: return {"service_tick_abandoned", service};
    case Mark::service_run_abandoned: return {"service_run_abandoned", service};
    case Mark::service_barrier_holds: return {"service_barrier_holds", service};
    case Mark::service_waits_for_heartbeats: return {"service_waits_for_heartbeats", service};
    case Mark::service_reads_pending: return {"service_reads_pending", service};
    case Mark::service_pending_dropped: return {"service_pending_dropped", service};
    case Mark::service_state_too_old: return {"service_state_too_old", service};
    case Mark::unary_range_lost_store: return {"unary_range_lost_store", group};
    case Mark::txn_lost_store: return {"txn_lost_store", group};
    case Mark::hash_lost_store: return {"hash_lost_store", group};
    case Mark::watch_scan_lost_store: return {"watch_scan_lost_store", group};
    case Mark::txn_overtaken: return {"txn_overtaken", member};
    case Mark::renewal_lost_leadership: return {"renewal_lost_leadership", group};
    case Mark::lease_expiry_outdated: return {"lease_expiry_outdated", member};
    case Mark::lease_keys_changed: return {"lease_keys_changed", member};
    case Mark::lock_watch_cancelled: return {"lock_watch_cancelled", member};
    case Mark::standby_hash_overtaken: return {"standby_hash_overtaken", standby};
    case Mark::standby_fence_outdated: return {"standby_fence_outdated", standby};
    case Mark::standby_error_during_load: return {"standby_error_during_load", standby};
    case Mark::import_response_outdated: return {"import_response_outdated", migration};
    case Mark::call_held_for_token: return {"call_held_for_token", group};
    case Mark::held_call_refused: return {"held_call_refused", group};
    case Mark::login_repeated: return {"login_repeated", group};
    case Mark::write_of_earlier_rights: return {"write_of_earlier_rights", group};
    case Mark::tokens_lost_at_install: return {"tokens_lost_at_install", group};
  }
  ASSERT(false && "unknown coverage probe");
  return {};
}

}  // namespace

std::string_view to_text(Mark mark) { return describe(mark).name; }
MarkNeeds needs(Mark mark) { return describe(mark).needs; }

}  // namespace base
