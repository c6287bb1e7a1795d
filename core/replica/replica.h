// core/replica/replica.h: one member of one raft group, hosting any state machine.
//
// Drives raft::Raft on a World: persists what it asks, sends what it says, applies what it commits in slices, answers
// whoever waits. Everything proposed during one turn, or while the log is being written, shares the next write and
// sync. It knows nothing of its tenant but StateMachine, and nothing of the other members but Transport.
//
// What is committed is applied once it is durable in this member's own log as well: a store is never ahead of its log.
//
// A member that needs what the log no longer has gets a snapshot (snapshot.h). It counts from the moment at which the log names its
// store, durably.
//
// The parts: boot.h reads the durable log at start, log_writer.h makes outputs durable one batch at a time, proposals.h and reads.h
// keep who waits, outgoing_snapshots.h and incoming_snapshot.h what is on its way, disk_watch.h an eye on the disk. This class moves
// between raft, these and the state machine: start.cc begins it, apply.cc feeds the machine, replica.cc has the turns and the rest.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/raft/raft.h"
#include "core/replica/amendments.h"
#include "core/replica/boot.h"
#include "core/replica/disk_watch.h"
#include "core/replica/group_commit.h"
#include "core/replica/incoming_snapshot.h"
#include "core/replica/log_writer.h"
#include "core/replica/outgoing_snapshots.h"
#include "core/replica/proposals.h"
#include "core/replica/rate_limiter.h"
#include "core/replica/reads.h"
#include "core/replica/repair.h"
#include "core/replica/state_machine.h"
#include "core/replica/timeline.h"
#include "core/replica/transport.h"
#include "core/replica/wal_read_queue.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace replica::inline lockstep_internal {

struct Options {
  // Used when the log does not exist yet; afterwards the log's own words count.
  wal::Identity identity;
  raft::Configuration configuration;

  // A disaster's way out: at start the log is continued so that this member is the whole group, with all that is in its log, unless it is
  // alone already. What others have beyond that is lost, and no other member of the old group may ever run again.
  bool goes_on_alone = false;
  RepairListener* repair = nullptr;  // outlives the replica; null: damage stops it

  wal::Options wal;
  base::Duration tick_interval = std::chrono::milliseconds(100);
  std::uint32_t election_ticks = 10;
  raft::FlowLimits flow;
  std::uint32_t read_retry_ticks = 5;  // a follower's question to its leader that nobody has answered is asked again
  std::uint64_t forward_bytes_max = 1U << 20U;  // of commands in one message to the leader; one larger command goes alone

  // Work budget of a turn, the same in both worlds.
  std::uint64_t apply_slice_entries = 512;
  std::uint64_t apply_slice_bytes = 1U << 20U;  // of commands; what they do ends it by the time that it takes (io/slice.h)
  std::uint64_t readers_per_turn = 1000;        // told that they may read; there can be any number of them when a leader is found
  std::uint64_t write_batch_bytes = 4U << 20U;  // of entries in one log write; one larger entry goes alone

  // Bounds. At each of them new proposals are refused as overloaded until the store has caught up.
  std::uint64_t unapplied_entries_max = 5000;                // committed, and not applied (etcd's gate)
  std::uint64_t unmaterialised_bytes_max = 64U << 20U;       // applied, and not in the store's files: apply pauses
  std::uint64_t kept_entries_max = 200'000;                  // of the log in memory, queued proposals included
  std::uint64_t kept_bytes_max = 256U << 20U;
  // The log is cut behind the store's durable mark, leaving this many entries for members that lag. A group of several leaves all
  // that half of the bounds allow: who needs what is gone needs a snapshot, which costs more. What comes behind that snapshot stays on the
  // disk until the member has it (wal::Options::kept_bytes_max).
  std::uint64_t catch_up_entries = 5000;
  std::uint64_t truncate_step_entries = 1000;  // not for fewer than this
  std::uint64_t cut_entries_max = 10'000;      // nor more in one turn: to free a lot takes time
  std::uint64_t abandoned_proposals = 1000;    // removing fewer from the queue is not worth a pass over it
  std::size_t snapshots_max = 2;               // being read for others at a time

  base::Duration group_commit_interval{};  // the longest wait of a proposal for others (group_commit.h)
  std::uint64_t group_commit_entries = 16;  // a batch of this size waits no longer
  std::uint64_t group_commit_bytes = 64U << 10U;
};

class ReplicaListener {
 public:
  virtual void on_started() = 0;                         // files are open; proposals and reads are taken
  virtual void on_leader(base::MemberId leader) = 0;     // another leader, or another term of the same; none when it is lost
  // configuration() or settled_configuration() is another one than before. Within a call of the replica's: the listener makes a note.
  virtual void on_configuration() {}
  virtual void on_stopped(const base::Error& why) = 0;   // for good; the last call

 protected:
  ~ReplicaListener() = default;
};

struct Status {
  raft::Role role = raft::Role::follower;
  base::Term term;
  base::MemberId leader;
  base::LogIndex committed;
  base::LogIndex applied;
  base::Term applied_term;
  bool is_led = false;  // it leads, or has heard from its leader lately
  base::LogIndex last;     // of the log, in memory,
  base::LogIndex durable;  // and on this member's disk
};

class Replica final : private StateMachineListener,
                      private BootListener, private LogWriterListener, private TransportListener,
                      private IncomingSnapshotListener, private WalReadListener {
 public:
  // All references outlive the replica. `transport` may be null for a group of one; it is started right after on_started(),
  // in which the tenant tells it of the others, and stopped with the replica.
  Replica(const io::World& world, Options options, StateMachine& machine, Transport* transport, ReplicaListener& listener);
  // Requires: close() has completed, start() was never called, or the member crashed.
  ~Replica();

  // Opens the log and the store; on_started() or on_stopped() follows.
  void start();

  // The orderly end: refuses whoever waits, leaves the state machine alone from here on, and completes once the
  // log's files are at rest; then destroy it. A crashed member need not. Requires: on_started() or on_stopped()
  // was called; once.
  void close(io::Completion& done);

  // Requires: started and not stopped. `command` is copied. An error is a refusal at the gate, without effect:
  // overloaded or unavailable. While no leader is known proposals wait; a waiting caller sets its own limit. One that was given to
  // a leader which then fails is never heard of again, unless it is applied: the same limit ends it.
  base::Status propose(std::string_view command, std::string_view user, std::uint64_t auth_revision, Proposal& proposal);
  // What propose() would refuse now of a connection that holds its share of places already, and of this one.
  base::Status gate() const { return gate(options_.unapplied_entries_max); }
  base::Status gate_for(std::uint64_t connection) const { return gate(proposals_.places_open_to(connection)); }
  void abandon(Proposal& proposal);  // nobody waits any more; the command may still take effect, unless it waits here for a leader

  // Requires: started and not stopped. To give up, ReadWait::unlink(). Without a leader it waits; refused as not_leader when another
  // leader comes while the question is under way.
  void read_index(ReadWait& wait);

  // Requires: started and not stopped. Of no effect unless this member leads and `to` is another voter; given up after an election
  // timeout. on_leader() tells of success. Proposals wait meanwhile.
  void transfer_leadership(base::MemberId to);
  DiskWatch& disk_watch() { return disk_watch_; }
  // Another group, if this member leads; it is led into by way of a joint one, if voters change. An error is a refusal, certainly without
  // effect: not_leader, or overloaded while an earlier change, a hand-over or this leader's first commit is under way. What came of it
  // StateMachine::apply_configuration() tells. Requires: started and not stopped; `target` is not joint, and has a voter.
  base::Status propose_configuration(raft::Configuration target);
  // Who should lead next, as raft::Raft::successor() says.
  base::MemberId successor(const std::set<base::MemberId>& asked = {}) const;
  // As if that many heartbeat intervals had passed in silence: a member that has just started need not wait a whole election timeout.
  // Requires: started and not stopped; fewer than election_ticks.
  void hasten_election(std::uint32_t ticks);

  // --- self-repair (repair.h). All but is_fenced() require Options::repair, or a leader, and a replica that has started. ---
  // The store is damaged or has diverged. May be called from within a call of the replica's.
  void fence();
  bool is_fenced() const { return is_fenced_; }
  base::StoreGeneration store_generation() const { return durable_.generation; }
  // Sends a member a snapshot, although its log may be complete. No effect unless this member leads and is not sending it one already.
  void send_snapshot(base::MemberId to);
  // As wal::Wal::allow_repair().
  void allow_log_repair() { writer_->log().allow_repair(); }
  // Drops the entries of the damaged WAL segment as soon as the store holds them.
  void drop_damaged_log() { drops_damaged_log_ = true; }

  // --- amendments (amendments.h) ---
  // Appends the command to this leader's log at once, however full that is. Nothing waits for it, and it is never forwarded. An error is a
  // refusal without effect. Requires: started and not stopped.
  base::Status append_amendment(std::string_view command);
  // The commands that amend this entry of the log; nullopt while one of them is not committed and durable here. They last for this turn.
  std::optional<std::vector<std::string_view>> amendments_of(base::LogIndex entry) const;
  // This member accepts no further commands from its leader, so an amendment may never reach it. Requires: started.
  bool is_log_full() const;

  // For tests of size: bytes that propose() adds to the command.
  static std::uint64_t record_overhead_bytes(std::string_view user);

  const wal::Identity& identity() const { return identity_; }  // after on_started()
  const raft::Configuration& configuration() const;            // likewise; the newest in the log, which is in force
  const raft::Configuration& settled_configuration() const;    // likewise; the newest that can no longer be undone, as far as this member knows
  bool has_applied_configuration() const;                      // likewise; the state machine has heard of configuration()
  const raft::Configuration& first_configuration() const;      // likewise; where the kept log begins
  // Up to where this member, who leads, knows that the other one has the log durably; nothing if it does not lead, or of strangers.
  std::optional<base::LogIndex> matched(base::MemberId member) const;
  // Who this member is, and its group: also when it could not start, as far as its log could be read.
  struct Self {
    wal::Identity identity;
    raft::Configuration group;
  };
  std::optional<Self> self() const;
  Status status() const;
  // The store of a leader's snapshot is taking the place of this member's.
  bool is_installing() const { return incoming_.is_installing(); }
  base::LogIndex applied() const { return applied_.index; }    // within Proposal::on_applied(): the entry that decided it
  const raft::Log& log() const { return raft_->log(); }        // the entries in memory; after on_started()
  const Timeline& timeline() const { return timeline_; }       // when the log got how far
  base::MemberId voted_for() const { return raft_ == nullptr ? base::MemberId::none : raft_->hard_state().voted_for; }  // in this term
  // How far a member of the group is, for whoever looks; null unless this one leads.
  const raft::Progress* progress(base::MemberId member) const { return is_running() ? raft_->progress(member) : nullptr; }
  // Proposals of this member that wait to be applied.
  std::uint64_t waiting_count() const { return proposals_.waiting_count(); }

 private:
  void on_end_of_turn();
  void on_timer();
  void on_booted(base::Result<Booted> booted) override;
  void on_log_written(const raft::Persisted& persisted, std::vector<raft::Outbound> promises) override;
  void on_log_failed(const base::Error& error) override;
  void on_log_damaged(const wal::DamagedSegment& segment) override;
  void on_durable(const base::StoreMark& mark) override;
  void on_room() override;
  void on_failed(const base::Error& error) override;
  void on_message(base::MemberId from, raft::Message message) override;
  void on_unreachable(base::MemberId peer) override;
  void on_snapshot_over(base::MemberId peer, base::Status status) override;
  std::unique_ptr<SnapshotSink> on_snapshot_offered(base::MemberId from, const raft::Snapshot& snapshot) override;
  void on_snapshot_arrived() override;
  void on_snapshot_installed(const base::Result<base::StoreMark>& store) override;
  void on_recalled(const raft::Recalled& recalled) override;

  base::Status check_boot(const wal::State& state) const;
  base::Status begin_alone(Booted booted);  // writes the log's new end, and then begins
  void begin(const wal::State& state, std::optional<Booted> log);
  base::Status gate(std::uint64_t unapplied_entries_max) const;
  bool is_running() const { return raft_ != nullptr && !stopped_; }
  void wake();  // asks for the end of this turn
  void step(const raft::Input& input);
  void perform();  // what the step asked for
  void send(std::vector<raft::Outbound>& messages);
  void receive(base::MemberId from, raft::Message message);
  void tell_part();
  bool holds_proposals();  // true: they wait for a group commit
  GroupCommit::Load forwarded_load() const;
  void release_forwards();
  void flush_proposals();
  bool propose_queued(const Rate& room);         // false: refused, and still queued
  void stamp(std::vector<raft::ProposalItem>& items);  // if this member leads
  bool pass_on(const raft::Message& message);    // true: it is a proposal for the leader that this member was
  void flush_reads();
  void ask_again();
  void watch_disk();
  void watch_heartbeats();
  bool has_room_for(const raft::Message& message) const;
  bool passes_held_entry(base::EntryId snapshot_last) const;
  void take_arrived();
  void begin_install(const raft::Snapshot& snapshot);
  void tell_configuration();
  base::LogIndex may_apply_to() const;
  void observe_commits();
  void apply_slice();
  bool admits(const base::Entry& entry);
  void apply_one(const base::Entry& entry);
  base::Result<Effect> begin_entry(const base::Entry& entry);
  void truncate_log();
  bool is_crowded() const;  // past half of a bound: the log wants to be truncated
  void look_after_recipients();
  void keep_for_recipients();
  bool slow_down(const raft::Message& message);  // true: it is for this leader's log, and waits
  Rate room_for_proposals();                     // in the log, now
  std::uint32_t election_jitter_ticks();
  // repair.cc
  void on_store_failed(const base::Error& error);  // fences or stops
  void on_fenced_tick();
  void on_fenced_turn();
  bool ignore_when_fenced(const raft::Message& message);
  std::unique_ptr<SnapshotSink> receive_when_fenced(base::MemberId from, const raft::Snapshot& snapshot);
  void name_new_store(base::EntryId last);
  void drop_damaged_entries();

  void stop(const base::Error& why);
  void halt(const std::string& why);  // nothing happens by itself any more; whoever waits is refused

  const io::World& world_;
  const Options options_;
  StateMachine& machine_;
  Transport* const transport_;
  ReplicaListener& listener_;

  wal::Identity identity_;
  std::unique_ptr<raft::Raft> raft_;  // null until booted
  std::optional<wal::State> alone_;   // while the log's new end is being written: what it says then
  raft::Output output_;               // reused
  bool stopped_ = false;
  io::Completion* closing_ = nullptr;
  bool awake_ = false;                // a hook for the end of this turn is set
  bool hurry_ = false;                // more to apply: a hook for the next turn is set
  io::PartTaken part_told_;
  bool is_asked_to_lead_ = false;     // by the message that is being handled
  base::MemberId leader_told_;
  base::Term leader_term_told_;
  base::LogIndex commit_observed_;
  base::EntryId applied_;
  std::uint64_t applying_request_ = 0;  // of the entry that is being applied, perhaps over several turns; 0: nobody here asked for it
  std::string response_;                // and the answer to that
  base::StoreMark durable_;           // of the store, as it says
  Timeline timeline_;
  int contradiction_count_ = 0;      // appends that have contradicted committed entries since the commit index last rose
  ApplyGate* apply_gate_ = nullptr;  // the machine's
  Amendments amendments_;            // empty without a gate
  base::LogIndex first_new_;         // ApplyGate::Request::first_new
  bool is_held_ = false;             // the next entry is committed, but the gate or an uncommitted amendment holds it back

  Proposals proposals_{options_.unapplied_entries_max, options_.abandoned_proposals};
  RateLimiter pace_;
  io::Timer pace_timer_{[this] { wake(); }};
  GroupCommit group_commit_{{options_.group_commit_interval, options_.group_commit_entries, options_.group_commit_bytes}};
  io::Timer group_commit_timer_{[this] { wake(); }};
  // Forwarded proposals wait for a group commit as if they were still in the network, so a change of leader needs no special case.
  std::vector<std::pair<base::MemberId, raft::ForwardedProposal>> held_forwards_;
  Reads reads_;
  OutgoingSnapshots outgoing_;
  WalReadQueue recalls_;
  IncomingSnapshot incoming_;
  DiskWatch disk_watch_;
  base::Instant ticked_at_;        // the last time,
  bool ticked_as_leader_ = false;  // and whether it led then
  base::Term led_term_;      // the last one that this incarnation led
  bool is_refused_ = false;  // the leader, this member, takes no proposals now: not before the next tick
  std::uint64_t configurations_told_ = 0;
  bool is_certain_told_ = false;
  base::Term jitter_term_;
  std::uint32_t jitter_ticks_ = 0;
  bool has_jitter_ = false;
  bool is_fenced_ = false;
  bool is_store_replaced_ = false;
  bool drops_damaged_log_ = false;
  std::set<base::MemberId> asked_to_lead_;  // by this fenced leader
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};

  Boot boot_;
  std::unique_ptr<LogWriter> writer_;  // last: destroyed first
};

}  // namespace replica
