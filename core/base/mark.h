// core/base/mark.h: the rare branches that are counted (marks.h).
//
// To add one: its name here, a line in mark.cc, and reached() in the branch. `lockstep sim` says which ones no seed of a batch has
// reached (docs/internals/simulator.md). Names are in the order of the code, and may change from one version to the next.
#pragma once

#include <cstddef>
#include <string_view>

#include "core/base/marks.h"

namespace base::inline lockstep_internal {

enum class Mark : std::uint8_t {
  // --- core/raft: elections ---
  pre_vote_refused_as_led,      // a pre-vote was refused because this member heard from the leader recently
  vote_refused_as_led,          // a vote was refused because this member heard from the leader recently
  pre_vote_refused_for_log,     // a pre-vote was refused because the candidate's log is behind this member's
  vote_refused_for_log,         // a vote was refused because the candidate's log is behind this member's
  vote_refused_as_given,        // this member already voted for another candidate, or knows the leader of the term
  vote_given_up_own_campaign,   // a pre-candidate abandoned its campaign and voted for another member
  election_lost,                // the candidate received too many refusals to win
  election_split,               // no candidate won, so the candidate starts another election
  campaign_waits_for_own_vote,  // the candidate waits until its own vote is durable
  candidate_met_leader,         // a candidate heard from a leader of the same term
  leader_met_later_term,        // the leader saw a higher term and became a follower
  leader_without_quorum,        // the leader lost contact with a quorum and stepped down

  // --- core/raft: the log ---
  conflict_truncated,            // a follower dropped entries that conflict with the leader's log
  append_rejected_again,         // a follower rejected another append, so the leader probes further back
  rejection_was_old,             // the leader ignored a stale append rejection
  commit_before_own_disk,        // an entry was committed by followers before it was durable on the leader
  commit_waits_for_own_term,     // a majority has an entry of an earlier term, which cannot be committed by itself
  written_and_lost,              // entries became durable after they had already been replaced
  entries_recalled,              // the leader read entries back from the WAL for a lagging follower
  recall_failed,                 // entries could not be read back from the WAL, so the follower needs a snapshot
  snapshot_was_here,             // the log already contains the last entry of a received snapshot
  snapshot_replaced_longer_log,  // a snapshot replaced a longer log of conflicting entries
  snapshot_was_old,              // a received snapshot is behind this member's commit index

  // --- core/raft: handing over, reads ---
  transfer_waits_for_log,       // a leadership transfer waits for the target to catch up
  transfer_given_up,            // a leadership transfer was aborted after an election timeout
  campaign_was_asked,           // this member started an election at the leader's request
  proposal_while_handing_over,  // a proposal was refused during a leadership transfer
  proposal_beyond_uncommitted,  // a proposal was refused because too much of the log is uncommitted
  read_parked,                  // a read waits until the leader has committed an entry in its term

  // --- core/raft: the group ---
  group_change_refused,        // a membership change was refused: another one or a transfer is in progress, or the leader is new
  joint_left_by_other_leader,  // a new leader completed a joint configuration that an earlier leader began
  group_change_undone,         // a membership change was undone because its entry conflicted with the leader's log
  leader_removed_itself,       // the leader removed itself, and another voter starts an election immediately
  removed_campaigns,           // a voter whose removal is not committed yet started an election
  transferee_left_group,       // the target of a leadership transfer left the cluster before it became leader

  // --- core/replica ---
  gate_unapplied,         // a proposal was refused because too many committed entries are not applied yet
  gate_kept,              // a proposal was refused because the Raft log is full
  apply_waits_for_store,  // applying paused because the store's write buffer is full

  readers_put_off,        // many reads were ready, so some were deferred to the next turn
  log_cut_in_parts,       // a large truncation of the log was spread over several ticks

  // --- core/replica, of several ---
  apply_waits_for_own_log,     // a committed entry cannot be applied until it is in this member's WAL
  append_without_room,         // an append was dropped because the Raft log is full
  proposal_passed_on,          // a proposal was forwarded to the next leader
  passed_on_forgotten,         // proposals waiting to be forwarded were dropped after a long time without a leader
  disk_hands_over,             // the leader's disk stalled, so it transfers leadership
  write_replaced_in_queue,     // queued entries were replaced before they were written to the WAL
  promise_never_sent,          // an acknowledgement was dropped because its entries had been replaced
  read_asked_again,            // a ReadIndex request was repeated because the leader did not respond
  snapshot_waits_for_another,  // a snapshot waits because the limit on concurrent transfers is reached
  snapshot_not_taken,          // no snapshot could be created because the state machine is installing one
  snapshot_failed,             // a snapshot transfer failed
  snapshot_needless,           // a snapshot was cancelled because the sender lost leadership or the receiver left
  snapshot_declined,           // an offered snapshot was declined because Raft does not need it
  snapshot_declined_busy,      // an offered snapshot was declined because another one is being received
  snapshot_outlived_by_log,    // the leader retained extra log entries for the receiver of a snapshot
  log_cut_under_snapshot,      // the retention limit forced out entries that the receiver of a snapshot needs
  proposals_slowed,            // proposals were throttled so that a lagging follower can catch up

  // --- core/rpc: the memory limit ---
  answer_waits_for_memory,      // a large response waits for memory
  stream_waits_for_memory,      // a stream with no unread output waits for memory
  call_refused_for_memory,      // a call was refused because the memory limit is reached
  connection_ended_for_memory,  // a connection was closed because its client read nothing while others waited for memory

  // --- core/rpc: HTTP/2 ---
  caller_blamed,              // an HTTP/2 protocol error was reported to the caller, which corruption between members can cause
  call_refused_as_many_wait,  // a call was refused because too many are queued on its connection
  overdue_requests_put_off,   // many requests timed out together, so some are handled in the next turn

  // --- core/peer ---
  message_lost_for_room,     // a Raft message was dropped because the connection's send buffer is full
  peer_silent,               // a peer connection was closed because no acknowledgement arrived in time
  lane_opened_anew,          // a peer reconnected, so its older connection was closed
  snapshot_address_again,    // the sender of a snapshot could not connect, and tries the receiver's next address
  snapshot_stalled,          // a snapshot transfer was aborted because the receiver stopped accepting data
  snapshot_receiver_silent,  // a snapshot transfer was aborted because the receiver did not respond
  snapshot_sender_silent,    // a snapshot transfer was aborted because no more data arrived
  snapshot_sink_failed,      // a received snapshot could not be stored

  // --- core/peer: the group ---
  stranger_cut_off,    // the connection of a member that left the cluster was closed
  caller_turned_away,  // a peer connection was rejected: the caller is not a member, or dialled another member

  // --- storage/wal ---
  log_tail_torn,           // the WAL ends with a torn batch
  log_tail_recycled,       // a recycled WAL segment has old batches after its last one
  log_tail_unproven,       // intact batches that were not provably synced were rewritten at startup
  log_rewritten_in_place,  // the last WAL segment was rewritten into a new file at startup
  log_rewritten_over,      // a segment written at a restart repeats the end of the previous segment
  log_segment_unused,      // a WAL segment without batches was removed at startup
  log_creation_repeated,   // the WAL was created again because the first attempt was interrupted
  log_segment_recycled,    // a spare WAL segment was reused
  log_waits_for_proof,     // an append waits for the empty batch that records the previous sync
  log_batch_outsized,      // a batch needs a larger WAL segment than usual
  log_segment_put_off,     // preparing the next WAL segment was deferred for lack of disk space
  log_spare_given_up,      // a spare WAL segment was given up because renaming it failed for lack of disk space
  log_failed_idle,         // the WAL failed while no append was in progress

  // --- storage/wal, of several ---
  log_reset_in_next_segment,  // the WAL reset for a snapshot went into a new segment

  // --- storage/sqlite, storage/mvcc ---
  store_creation_repeated,  // the store was created again because the first attempt was interrupted
  store_wal_copied,         // a non-empty -wal file was copied at startup
  store_copy_left,          // an interrupted startup left a copy of the -wal file behind
  store_without_space,      // the store ran out of disk space and retries
  compaction_resumed,       // an unfinished compaction was resumed at startup
  compaction_overtaken,     // a new compaction began before the previous one finished
  range_overtaken,          // a Range was restarted because a compaction removed its revision
  store_batch_freed_in_parts,  // a large batch of the store was freed over several turns

  // --- storage/sqlite, of several ---
  store_volume_cleaned,      // values were moved out of a volume that is mostly garbage
  store_generation_removed,  // an obsolete generation of the store was removed at startup
  store_checkpoint_waits,    // a checkpoint waits for a snapshot that is being read
  store_row_was_cold,        // a read waits for a row that is not in memory
  store_snapshot_cut_off,    // a snapshot was aborted because it pinned too much of the -wal file
  range_lost_store,          // a snapshot replaced the store during a Range
  watch_without_room,        // a watch's client reads too slowly, so the watch continues from history
  watch_overtaken,           // a lagging watch was cancelled because its revision was compacted
  watch_without_leader,      // a watch stream that requires a leader was closed because there is none

  // --- core/etcd: more than is done at once ---
  lease_ends_put_off,         // more leases expired than one scan handles
  lease_ends_piled_up,        // the scan for expired leases paused until some are revoked
  lease_revokes_wait,         // lease revocations wait because the limit on concurrent ones is reached
  lease_checkpoints_put_off,  // lease checkpoints were deferred to the next scan
  lease_ends_spread,          // a new leader spread out the expiry times of many leases
  renewals_not_received,      // a keep-alive stream was paused because too many renewals are queued
  renewals_put_off,           // lease renewals wait because the limit on concurrent ones is reached
  renewals_untaken,           // lease renewals wait because the client does not read its responses
  watch_told_in_parts,        // the watchers of one change were notified over several slices
  watch_left_to_history,      // changes waited too long for delivery, so watchers read them from history
  txn_read_by_worker,         // a large transaction was parsed by a worker thread
  txn_refused_as_many_wait,   // a large transaction was refused because too many wait for the worker thread
  answer_given_in_parts,      // the large response to a write was produced in parts
  tokens_looked_at_later,     // more auth tokens expired than one scan handles
  waiting_client_dropped,     // a connection was dropped because too many wait for the member to start serving
  observer_held_back,         // an election observer was paused because it has not read earlier updates
  backup_untaken,             // a backup was aborted because its client stopped reading

  // --- core/etcd: the group ---
  removed_was_told,        // a member learned of its removal from peers, not from its own log
  group_told_by_others,    // a member without a leader learned the current membership from its peers
  change_at_other_leader,  // a queued membership change failed because this member lost leadership
  added_id_was_removed,    // a new member's ID equals a removed one's, because the same URLs were added within a second
  join_list_refused,       // a joining member rejected all member lists that it received

  // --- core/node, storage/sqlite: the state changed while work was in flight ---
  store_close_waits_for_reads,   // the store was closed while a worker was reading rows
  store_cleaning_without_space,  // the disk became full while a volume was being cleaned
  store_closed_during_install,   // the member stopped while a snapshot was replacing its store
  store_reading_cancelled,       // a backup or hash was cancelled while its job was running
  store_reading_interrupted,     // a backup or hash was refused or aborted because a snapshot replaces the store
  quota_alarm_timed_out,         // the proposal of a NOSPACE alarm timed out
  transfer_won_by_other,         // a member other than the target of MoveLeader became leader
  change_sent_to_old_leader,     // a forwarded membership change reached a member that was no longer the leader
  lineage_record_outdated,       // the lineage record changed while it was being written
  lineage_write_failed,          // the lineage record could not be written
  lineage_proposed_again,        // a leader proposed a lineage again, because its proposal of an earlier term was lost

  // --- core/node: planned restarts and self-repair ---
  restart_requests_collided,     // a member refused another one's restart because it is about to restart itself
  restart_permission_expired,    // a permission to restart expired before the member could use it
  read_survived_leader_change,   // a linearizable read requested another read index after a leader change
  repair_fence_overtaken,        // an ordinary snapshot replaced a store that had just been fenced
  repair_snapshot_declined,      // a fenced member declined a snapshot that it has not requested from that member
  repair_survey_during_install,  // a survey ended while the repaired store was being installed
  repair_replacement_outdated,   // the leadership or the membership changed while a damaged member confirmed its new ID
  repair_promotion_outdated,     // the leadership or the membership changed while a successor reported its state

  // --- core/service ---
  service_call_proposed_again,  // a call in a session was proposed again after a leader change
  service_wait_after_trial,     // a call passed its trial, but had to wait when it was applied
  service_tick_abandoned,       // the leader changed while a tick was proposed
  service_run_abandoned,        // a handler met a row that is not in memory, and will run again
  service_barrier_holds,        // a leader held a command back, because it could not evaluate it yet
  service_waits_for_heartbeats,  // a leader evaluated nothing for a moment, before or after a slow handler
  service_reads_pending,        // a leader evaluated a command on outcomes that were not applied yet
  service_pending_dropped,      // another leader's entry or a snapshot took the place of a pending outcome
  service_state_too_old,        // a member requested a snapshot because its state is below its build's oldest version

  // --- core/etcd: the state changed while work was in flight ---
  unary_range_lost_store,   // a snapshot replaced the store between two slices of a Range that is not streamed
  txn_lost_store,           // a snapshot replaced the store between two slices of a read-only transaction
  hash_lost_store,          // a snapshot replaced the store while its keys were being hashed
  watch_scan_lost_store,    // a snapshot replaced the store while watchers were reading its history
  txn_overtaken,            // a read-only transaction was restarted because a compaction removed its revision
  renewal_lost_leadership,  // the leader stepped down while lease renewals were waiting for its quorum round
  lease_expiry_outdated,    // an expired lease was revoked or granted again before the leader proposed its revocation
  lease_keys_changed,       // a lease's keys changed while TimeToLive was listing them
  lock_watch_cancelled,     // the watch of a waiting lock or campaign was cancelled, usually by a compaction

  // --- core/etcd: standby and import ---
  standby_hash_overtaken,     // the standby's store was compacted while it was being hashed
  standby_fence_outdated,     // a promotion was aborted and begun again while a round prepared its fence
  standby_error_during_load,  // the connection to the source failed while its snapshot was being loaded
  import_response_outdated,   // a peer's response was ignored because its own, newer request arrived during the round

  // --- core/etcd: users and roles ---
  call_held_for_token,      // a call waits until this member has applied the login that issued its token
  held_call_refused,        // a call was refused because too many bytes of requests wait for logins to be applied
  login_repeated,           // a login was repeated because users or roles changed during the password check
  write_of_earlier_rights,  // a write was refused because users or roles changed before it was applied
  tokens_lost_at_install,   // installing a snapshot invalidated auth tokens, so clients must log in again
};
inline constexpr std::size_t kMarkCount = static_cast<std::size_t>(Mark::tokens_lost_at_install) + 1;
static_assert(kMarkCount <= kMarksMax);

// What a run must have before a mark can be reached at all.
enum class MarkNeeds : std::uint8_t {
  member,  // one is enough
  group,   // several of them
  change,  // a group that changes

  // None of the following implies another.
  repair,     // members that repair themselves
  renewal,    // planned restarts
  service,    // a cluster that runs a user's service
  standby,    // the scenario `standby`
  migration,  // the scenario `import`
};

std::string_view to_text(Mark mark);  // its name
MarkNeeds needs(Mark mark);

}  // namespace base
