// sim/exemptions.h: the places where the simulator waives a check, helps the product, or withholds a fault.
//
// Each can hide a bug, so each has a reason in exemptions.cc, and calls Findings::exempt() where it applies. A response that the
// specification allows is not an exemption.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace sim::inline lockstep_internal {

enum class Exemption : std::uint8_t {
  // The engine
  too_much_damage,
  raft_oracles_off,
  recovery_oracles_off,
  needed_member_heals,
  joiner_without_leader,
  idle_hung_leader,
  damaged_files_not_inspected,
  hung_member_restarted,
  cold_pages_in_long_turn,
  hindered_shutdown,
  damaged_member_stops,
  first_start_on_full_disk,
  unrecorded_empty_member,
  damage_waits_for_repair,

  // Consensus and storage
  corrupted_last_batch,
  corrupted_store_goes_back,
  early_campaign_after_start,
  election_timer_margin,
  unequal_at_end,
  idle_beside_broken,
  idle_check_cancelled,
  caller_blamed_after_corruption,
  proposal_lost_to_corruption,

  // Needless recovery and steady progress
  hindered_by_rates,
  hindered_by_damage,
  hindered_after_full_disk,
  hindered_by_overload,
  hindered_by_membership,
  hindered_by_transfer,
  waits_on_dead_connections,
  waits_with_memory_limit,
  write_lost_in_election,
  progress_request_dropped,
  long_work_has_no_limit,
  renewal_of_expired_lease,
  expiry_after_lost_renewal,
  watch_waits_behind_events,
  waits_of_user_workloads,
  proposal_waits_for_tick,
  commit_waits_for_snapshot,
  snapshot_waits_for_others,
  snapshot_for_unknown_follower,
  handover_beside_lagging_voter,
  founding_waits_for_all,
  initial_check_waits_for_all,

  // Every node
  late_founder_upgraded,
  failed_join_retried,
  memory_waits_when_idle,
  level_with_membership,
  recording_given_up,
  metrics_during_snapshot,
  metrics_error,
  endpoint_error,
  counters_of_ended_process,
  spans_lost_in_faults,
  rot_found_late,
  nospace_margin,
  upgrade_not_due,
  restart_during_change,
  member_list_ahead,
  change_rejection_unchecked,
  archive_gap,
  archive_time_refused,
  archive_end_in_doubt,

  // etcd
  move_leader_error,
  physical_compaction_unchecked,
  compacted_rows_remain,
  reused_lease_id,
  lease_may_be_revoked,
  lock_of_revoked_lease,
  leader_observed_twice,
  prev_kv_after_compaction,
  repeated_change_at_compaction,
  compaction_waits_for_alarm,
  overload_error_unchecked,
  user_writes_unidentified,
  downgrade_error_unchecked,
  misuse_unanswered,
  ui_forbidden_with_users,
  token_forgotten,
  jwt_with_wrong_clocks,
  backup_before_alarm,
  archive_without_sound_member,
  import_refused,
  import_retried,
  alarm_without_member,

  // Services
  no_new_id_with_membership,
  restored_archive_refused,
  hash_of_damaged_store,
  no_crash_in_index_start,
  drop_waits_for_work,
  wrong_replay_hidden,
  hindered_by_old_state,
  retry_after_key_expired,
  keys_wait_for_upgrade,
  one_authenticator,
  wrong_build_lacks_method,
  user_checks_off,
  limits_restart_at_late_fault,
  limits_wait_for_alarm,
  call_at_lost_member,
  streams_with_memory_limit,
  repeated_crashes_outside_log,
  series_of_kills_blames,
  old_note_blames,
  retry_held_by_network,
  erasure_waits_for_schema,
  call_waits_for_state,
  timer_behind_other_work,

  // What plans withhold, and checks that no run makes
  slow_scans_hastened,
  small_log_withheld,
  standby_keeps_quorums,
  standby_link_secured,
  standby_recopy_is_fast,
};

struct ExemptionInfo {
  Exemption exemption;
  std::string_view name;
  std::string_view reason;
  bool is_counted = true;  // false if no run reports it
};

// Returns the exemptions in the order of the enumeration.
std::span<const ExemptionInfo> all_exemptions();
std::string_view exemption_name(Exemption exemption);

}  // namespace sim
