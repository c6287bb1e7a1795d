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
#include "core/etcd/answer.h"
#include "core/etcd/command.h"
#include "core/etcd/state/apply_command.h"
#include "core/etcd/state/compactor.h"
#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/leases.h"
#include "core/etcd/state/open_store.h"
#include "core/node/state/machine.h"
#include "io/slice.h"
#include "io/world.h"
#include "storage/mvcc/hash.h"
#include "storage/mvcc/store.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

// Notified of changes in the store, and when another store replaces it.
class StoreFollower : public mvcc::ChangeListener {
 public:
  // A snapshot was installed. Its revision is `old_current` or later, and the compacted revision may have passed that too.
  virtual void on_store_replaced(mvcc::Revision old_current) = 0;

  void on_some_changes(const std::vector<mvcc::KeyChange>& /*changes*/) final {}  // on_many_changes() is enough

 protected:
  ~StoreFollower() = default;
};

// Is notified of applied changes to leases, and of events that affect all leases.
class AppliedLeaseListener : public LeaseListener {
 public:
  virtual void on_empty_applied(base::EntryId id) = 0;      // the entry with which a leader begins its term
  virtual void on_leases_replaced() = 0;                    // by a snapshot's
  virtual void on_standby_changed(base::EntryId /*id*/) {}  // this entry made the cluster a standby, or promoted it
  virtual void on_level_set(base::EntryId /*id*/) {}        // this entry has set the feature level

 protected:
  ~AppliedLeaseListener() = default;
};

class StateMachine final : public node::Machine, private mvcc::ChangeListener {
 public:
  // An entry that raises the feature level above `understood` ends the member.
  // `slice_steps_max`: of an entry, in one turn (io/slice.h).
  StateMachine(const io::World& world, sqlite::BackendOptions options, CompactionPace pace = {},
               node::Level understood = node::newest_level(), std::uint64_t slice_steps_max = io::Slice::kNoLimit,
               const Limits& limits = {});
  // Requires: !is_open(), close() has completed, or the member crashed.
  ~StateMachine() = default;

  // The machine has at most one listener of each kind. Passing null removes it.
  void set_follower(StoreFollower* follower) { follower_ = follower; }
  void set_lease_listener(AppliedLeaseListener* listener);

  // Sets the only login listener; null removes it. Installing a snapshot invalidates all tokens, because this member may have missed their
  // revocation.
  void set_login_listener(LoginListener* listener);
  // It is called on the next turn after the standby's state may have changed.
  void set_standby_listener(io::EndOfTurn* listener) { standby_listener_ = listener; }

  void close(io::Completion& done) override;

  // Reads use the store's current revision, because an entry may be in progress. See also Machine::generation().
  mvcc::Store& store() { return open_store().store(); }
  const DowngradeJob& downgrade() const { return open_store().downgrade(); }
  const Standby& standby() const { return open_store().standby(); }
  const Leases& leases() const { return open_store().leases(); }
  const Users& users() const { return open_store().users(); }
  // Returns a response header with the store's current revision.
  Header header() const;
  // `revision` is the client's number. Not used any more when generation() is another one.
  mvcc::HashScan scan_hash(std::int64_t revision) { return {store(), open_store().backend(), revision}; }
  // Returns the hashes of the latest compactions, the newest last. They are kept because the rows needed to compute them again are gone.
  const std::deque<mvcc::KvHash>& compaction_hashes() { return open_store().compactor().hashes(); }
  // See Compactor::wait(). An install does not end the wait.
  void wait_for_removal(RemovalWait& wait) { open_store().compactor().wait(wait); }
  bool is_removing() override { return open_store().compactor().is_removing(); }

  // Returns the revision up to which compaction has removed all obsolete rows from the store.
  std::optional<mvcc::Revision> cleared() { return open_store().compactor().cleared(); }

  // node::Machine
  std::string_view name_of_command(std::uint8_t kind) const override;
  std::uint64_t key_count() const override { return open_store().store().key_count(); }
  std::uint64_t key_memory_bytes() const override { return open_store().store().key_memory_bytes(); }
  std::int64_t revision() const override { return to_signed(open_store().store().current()); }
  base::Result<std::optional<node::ErrorId>> check_read() override;

  // replica::StateMachine
  bool is_applicable(std::string_view command) const override { return etcd::is_applicable(command, understood_, limits_); }
  base::Result<replica::Effect> apply(const replica::Command& command, std::string* response) override;
  bool is_within_entry() const override { return run_.is_open(); }
  base::Result<replica::Effect> go_on(std::string* response) override;
  replica::Effect apply_empty(base::EntryId id) override;
  void install(const base::StoreMark& mark, io::Completion& done) override;

 private:
  OpenStore& open_store() { return static_cast<OpenStore&>(stores_.current()); }
  const OpenStore& open_store() const { return static_cast<const OpenStore&>(stores_.current()); }

  std::unique_ptr<node::Store> make_store() override;
  void on_store_replaced() override;

  void on_room() override;
  void on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) override {
    if (follower_ != nullptr) follower_->on_changes(revision, changes);
  }
  void on_some_changes(const std::vector<mvcc::KeyChange>& /*changes*/) override {}
  void on_many_changes(mvcc::Revision revision) override {
    if (follower_ != nullptr) follower_->on_many_changes(revision);
  }

  replica::Effect finish_run();
  void notify_standby_listener();

  const CompactionPace pace_;
  const node::Level understood_;
  const std::uint64_t slice_steps_max_;
  const Limits limits_;
  StoreFollower* follower_ = nullptr;
  AppliedLeaseListener* lease_listener_ = nullptr;
  LoginListener* login_listener_ = nullptr;
  io::EndOfTurn* standby_listener_ = nullptr;

  EntryRun run_{stores_.off_loop(), limits_};  // of the entry that is being applied, if it changes keys
};

}  // namespace etcd
