// core/etcd/state/state_machine.h: etcd, as a deterministic state machine on a store of its own.
//
// Commands come through the log and leave the same state on every member. The checks that a command must pass
// when it is applied are here (behaviour reference §2.1, gate 7); those that the request alone decides were
// made before it was proposed.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/etcd/answer.h"
#include "core/etcd/state/apply_command.h"
#include "core/etcd/state/compactor.h"
#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/leases.h"
#include "core/etcd/state/members.h"
#include "core/etcd/state/open_store.h"
#include "core/etcd/state/state_hashes.h"
#include "core/etcd/state/store_switch.h"
#include "core/replica/state_machine.h"
#include "io/slice.h"
#include "io/world.h"
#include "storage/mvcc/hash.h"
#include "storage/mvcc/store.h"
#include "storage/sqlite/backend.h"

namespace etcd {

// Told when a configuration has been applied, or a snapshot installed; within that, so the listener makes a note.
class AppliedGroupListener {
 public:
  virtual void on_group_applied() = 0;

 protected:
  ~AppliedGroupListener() = default;
};

// Told what changes in the store, and when another one takes its place.
class StoreFollower : public mvcc::ChangeListener {
 public:
  // A snapshot was installed. It stands at `old_current` or later, and the compacted revision may have passed that too.
  virtual void on_store_replaced(mvcc::Revision old_current) = 0;

  void on_some_changes(const std::vector<mvcc::KeyChange>& /*changes*/) final {}  // on_many_changes() is enough

 protected:
  ~StoreFollower() = default;
};

// Likewise of leases, and of what concerns all of them.
class AppliedLeaseListener : public LeaseListener {
 public:
  virtual void on_empty_applied(base::EntryId id) = 0;  // the entry with which a leader begins its term
  virtual void on_leases_replaced() = 0;                // by a snapshot's

 protected:
  ~AppliedLeaseListener() = default;
};

// Embedded in whoever waits for the store's files; to give up, CommitWait::unlink().
class CommitWait : public base::ListNode<CommitWait> {
 public:
  virtual void on_committed() = 0;

 protected:
  virtual ~CommitWait() = default;  // never through this type; virtual only because a friend could

 private:
  friend class StateMachine;
  std::uint64_t batch_ = 0;
};

class StateMachine final : public replica::StateMachine,
                           private sqlite::BackendListener,
                           private mvcc::ChangeListener,
                           private StoreSwitchListener {
 public:
  // `understood`: commands of a higher level end the member, as they end one of an earlier version. For tests of upgrades.
  // `slice_steps_max`: of an entry, in one turn (io/slice.h).
  StateMachine(const io::World& world, sqlite::BackendOptions options, CompactionPace pace = {}, Level understood = kNewestLevel,
               std::uint64_t slice_steps_max = io::Slice::kNoLimit, const Limits& limits = {});
  // Requires: !is_open(), close() has completed, or the member crashed.
  ~StateMachine() = default;

  // Who answers: header fields of responses. Before it is known nobody waits for one.
  void set_identity(base::ClusterId cluster, base::MemberId member);

  // Whoever is to hear of it; at most one.
  void set_group_listener(AppliedGroupListener& listener) { group_listener_ = &listener; }

  // Null: nobody follows any more. At most one.
  void set_follower(StoreFollower* follower) { follower_ = follower; }
  // Likewise; null: nobody any more.
  void set_lease_listener(AppliedLeaseListener* listener);

  // Likewise. An install makes all tokens void: this member may have missed who lost them.
  void set_login_listener(LoginListener* listener);

  // The store's files are open, and close() is due before this is destroyed.
  bool is_open() const { return stores_.is_open(); }
  // No entry is applied any more; completes when the files are at rest. Whoever waits for an install waits in vain. Requires: is_open().
  void close(io::Completion& done);

  // For reads, who look at the store's current revision: an entry may be under way. An install puts others in the place of these: whoever reads over several turns looks at generation()
  // on each, and begins anew or gives up when it is another one.
  base::StoreGeneration generation() const { return open_store().generation(); }
  mvcc::Store& store() { return open_store().store(); }
  const Members& members() const { return open_store().members(); }
  const DowngradeJob& downgrade() const { return open_store().downgrade(); }
  sqlite::Backend& backend() { return open_store().backend(); }
  const Leases& leases() const { return open_store().leases(); }
  const Alarms& alarms() const { return open_store().alarms(); }
  const Users& users() const { return open_store().users(); }
  const sqlite::Backend& backend() const { return open_store().backend(); }
  // With the store's current revision.
  Header header() const;
  // Of the entries that were applied since the store was opened.
  const StateHashes& state_marks() const { return marks_; }
  // `revision` is the client's number. Not used any more when generation() is another one.
  mvcc::HashScan scan_hash(std::int64_t revision) { return {store(), open_store().backend(), revision}; }
  // Of the newest compactions, the newest last: the rows that a scan would need are gone.
  const std::deque<mvcc::KvHash>& compaction_hashes() { return open_store().compactor().hashes(); }
  // For work that needs nothing of the member. close() waits for it.
  OffLoop& off_loop() { return stores_.off_loop(); }
  // See Compactor::wait(). An install does not end the wait.
  void wait_for_removal(RemovalWait& wait) { open_store().compactor().wait(wait); }
  bool is_removing() { return open_store().compactor().is_removing(); }

  // The store's rows for work off the loop, which goes through all of them `times`: those that are in its files. An error passes.
  base::Result<std::unique_ptr<sqlite::RowSnapshot>> take_rows(unsigned times);
  // Of what compaction at this revision and below made superfluous nothing is among them.
  std::optional<mvcc::Revision> cleared() { return open_store().compactor().cleared(); }
  // True: on_committed() follows on a later turn, when all that is applied by now is in the files, or another store was installed. False: it is.
  bool wait_for_commit(CommitWait& wait);

  // replica::StateMachine
  void open(const base::StoreMark& mark, base::LogIndex first_kept, replica::StateMachineListener& listener,
            io::Completion& done) override;
  base::LogIndex applied() const override { return backend().applied(); }
  base::Hash128 state_hash() const override { return backend().state(); }
  bool is_applicable(std::string_view command) const override { return etcd::is_applicable(command, understood_, limits_); }
  base::Result<replica::Effect> apply(const replica::Command& command, std::string* response) override;
  bool is_within_entry() const override { return run_.is_open(); }
  base::Result<replica::Effect> go_on(std::string* response) override;
  replica::Effect apply_empty(base::EntryId id) override;
  replica::Effect apply_configuration(base::EntryId id, const raft::Configuration& configuration) override;
  std::uint64_t unmaterialised_bytes() const override { return backend().unmaterialised_bytes(); }
  void want_durable() override { open_store().backend().want_durable(); }
  bool is_short_of_space() const override { return backend().is_tight(); }
  base::Result<std::unique_ptr<replica::SnapshotSource>> take_snapshot() override;
  std::unique_ptr<replica::SnapshotSink> receive_snapshot(const base::StoreMark& mark) override;
  void install(const base::StoreMark& mark, io::Completion& done) override;

 private:
  OpenStore& open_store() { return stores_.current(); }
  const OpenStore& open_store() const { return stores_.current(); }

  std::unique_ptr<OpenStore> make_store() override;
  void on_store_replaced(mvcc::Revision old_current) override;

  void on_durable(const base::StoreMark& mark) override { listener_->on_durable(mark); }
  void on_room() override;
  void on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) override {
    if (follower_ != nullptr) follower_->on_changes(revision, changes);
  }
  void on_some_changes(const std::vector<mvcc::KeyChange>& /*changes*/) override {}
  void on_many_changes(mvcc::Revision revision) override {
    if (follower_ != nullptr) follower_->on_many_changes(revision);
  }
  void on_failed(const base::Error& error) override { listener_->on_failed(error); }

  replica::Effect finish_entry(base::EntryId id);
  replica::Effect finish_command();
  void answer_committed();

  const io::World world_;
  const sqlite::BackendOptions options_;
  const CompactionPace pace_;
  const Level understood_;
  const std::uint64_t slice_steps_max_;
  const Limits limits_;
  replica::StateMachineListener* listener_ = nullptr;
  AppliedGroupListener* group_listener_ = nullptr;
  StoreFollower* follower_ = nullptr;
  AppliedLeaseListener* lease_listener_ = nullptr;
  LoginListener* login_listener_ = nullptr;
  base::ClusterId cluster_;
  base::MemberId member_;
  base::IntrusiveList<CommitWait> committing_;  // in the order of their batches

  StoreSwitch stores_;
  StateHashes marks_;
  EntryRun run_{stores_.off_loop(), limits_};  // of the entry that is being applied, if it changes keys,
  base::EntryId applying_;  // and which that is
  std::uint8_t applying_kind_ = 0;  // of its command
  base::Instant applying_since_;
  const std::unique_ptr<io::WorkQueue> queue_;  // first to go: its jobs use all of the above
};

}  // namespace etcd
