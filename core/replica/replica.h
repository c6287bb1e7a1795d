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
// The parts, each of which uses only those above it:
//
//   driver.h     Raft, the WAL and the end of the turn
//   applier.h    committed entries into the state machine
//   snapshots.h  truncating the log, and sending and installing snapshots
//   proposer.h   proposals into the leader's log, perhaps by way of evaluation.h
//   repairer.h   a damaged store or WAL segment
//
// This class gives them their inputs, in a fixed order within a turn and a tick, and performs Raft's outputs. start.cc has its start.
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
#include "core/replica/applier.h"
#include "core/replica/boot.h"
#include "core/replica/disk_watch.h"
#include "core/replica/driver.h"
#include "core/replica/options.h"
#include "core/replica/proposer.h"
#include "core/replica/reads.h"
#include "core/replica/repairer.h"
#include "core/replica/role_watch.h"
#include "core/replica/snapshots.h"
#include "io/world.h"

namespace replica::inline lockstep_internal {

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

class Replica final : private StateMachineListener, private LogWriterListener, private TransportListener {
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
  base::Status propose(std::string_view command, std::string_view user, std::uint64_t auth_revision, Proposal& proposal) {
    return proposer_.propose(command, user, auth_revision, proposal);
  }
  // What propose() would refuse now of a connection that holds its share of places already, and of this one.
  base::Status gate() const { return proposer_.gate(); }
  base::Status gate_for(std::uint64_t connection) const { return proposer_.gate_for(connection); }
  // The proposer waits no more. The command may still take effect, unless it waits here for a leader.
  void abandon(Proposal& proposal) { proposer_.proposals().abandon(proposal); }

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
  void fence() { repairer_.fence(); }
  bool is_fenced() const { return driver_.is_fenced(); }
  base::StoreGeneration store_generation() const { return applier_.durable().generation; }
  // Sends a member a snapshot, although its log may be complete. No effect unless this member leads and is not sending it one already.
  void send_snapshot(base::MemberId to) { snapshots_.send(to); }
  // As wal::Wal::allow_repair().
  void allow_log_repair() { driver_.writer().log().allow_repair(); }
  // Drops the entries of the damaged WAL segment as soon as the store holds them.
  void drop_damaged_log() { repairer_.drop_damaged_log(); }

  // The commands that amend this entry of the log (amendments.h); nullopt while one of them is not committed and durable here. They last for
  // this turn.
  std::optional<std::vector<std::string_view>> amendments_of(base::LogIndex entry) const { return applier_.amendments_of(entry); }

  // For tests of size: bytes that propose() adds to the command.
  static std::uint64_t record_overhead_bytes(std::string_view user);

  const wal::Identity& identity() const { return driver_.identity; }  // after on_started()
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
  bool is_installing() const { return applier_.is_installing(); }
  base::LogIndex applied() const { return applier_.applied().index; }  // within Proposal::on_applied(): the entry that decided it
  const raft::Log& log() const { return raft().log(); }                // the entries in memory; after on_started()
  const Timeline& timeline() const { return driver_.timeline; }        // when the log got how far
  base::MemberId voted_for() const { return driver_.has_raft() ? raft().hard_state().voted_for : base::MemberId::none; }  // in this term
  // How far a member of the group is, for whoever looks; null unless this one leads.
  const raft::Progress* progress(base::MemberId member) const { return is_running() ? raft().progress(member) : nullptr; }
  // Proposals of this member that wait to be applied.
  std::uint64_t waiting_count() const { return proposer_.proposals().waiting_count(); }

  // Asserts the invariants of all parts. Call it between turns, at any stage.
  void check_invariants() const;

 private:
  void on_log_written(const raft::Persisted& persisted, std::vector<raft::Outbound> promises) override;
  void on_log_failed(const base::Error& error) override { stop(error); }
  void on_log_damaged(const wal::DamagedSegment& segment) override { repairer_.on_log_damaged(segment); }
  void on_durable(const base::StoreMark& mark) override;
  void on_room() override;
  void on_failed(const base::Error& error) override;
  void on_message(base::MemberId from, raft::Message message) override;
  void on_unreachable(base::MemberId peer) override;
  void on_snapshot_over(base::MemberId peer, base::Status status) override;
  std::unique_ptr<SnapshotSink> on_snapshot_offered(base::MemberId from, const raft::Snapshot& snapshot) override;

  const raft::Raft& raft() const { return driver_.raft(); }
  bool is_running() const { return driver_.is_running(); }

  void on_booted(base::Result<Booted> booted);
  base::Status check_boot(const wal::State& state) const;
  base::Status begin_alone(Booted booted);  // writes the log's new end, and then begins
  void begin(const wal::State& state, std::optional<Booted> log);
  void stop(const base::Error& why);
  void halt(const std::string& why);  // stops the ticks and refuses all pending requests

  void on_end_of_turn();
  void apply_slice();
  void on_tick();
  void watch_heartbeats();
  void repeat_reads();
  void watch_disk();
  std::uint32_t election_jitter_ticks();

  void receive(base::MemberId from, raft::Message message);
  bool ignore_when_fenced(const raft::Message& message);
  void release_forwards();
  void perform();  // what the last step has asked for
  void send(std::vector<raft::Outbound>& messages);
  void report_changes();

  const io::World& world_;
  ReplicaListener& listener_;
  Driver driver_;
  Applier applier_{driver_};
  Snapshots snapshots_{driver_, applier_};
  Proposer proposer_{driver_, applier_, [this] { snapshots_.on_slowed(); }};
  Repairer repairer_{driver_, applier_, snapshots_};
  Reads reads_;
  RoleWatch role_watch_;
  DiskWatch disk_watch_{driver_.options.election_ticks};

  std::optional<wal::State> alone_;  // while the log's new end is being written: what it says then
  io::Completion* closing_ = nullptr;
  bool is_asked_to_lead_ = false;           // by the message that is being handled
  int contradiction_count_ = 0;             // appends that have contradicted committed entries since the commit index last rose
  std::optional<base::Instant> led_at_;     // the last tick, if this member led then
  std::optional<base::Term> jitter_term_;   // for which jitter_ticks_ was drawn
  std::uint32_t jitter_ticks_ = 0;
  Boot boot_;
  io::Timer tick_timer_{[this] { on_tick(); }};
};

}  // namespace replica
