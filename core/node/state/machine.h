// core/node/state/machine.h: the base class of every node's state machine: its store, its snapshots, and the entries about the cluster itself.
//
// An application derives from it, creates its own kind of Store, and applies its own commands.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/node/errors.h"
#include "core/node/level.h"
#include "core/node/state/state_hashes.h"
#include "core/node/state/store.h"
#include "core/node/state/store_switch.h"
#include "core/replica/state_machine.h"
#include "io/world.h"
#include "storage/sqlite/backend.h"

namespace node::inline lockstep_internal {

// Embedded in an operation that waits for the store's files. CommitWait::unlink() cancels the wait.
class CommitWait : public base::ListNode<CommitWait> {
 public:
  virtual void on_committed() = 0;

 protected:
  virtual ~CommitWait() = default;  // never through this type; virtual only because a friend could

 private:
  friend class Machine;
  std::uint64_t batch_ = 0;
};

class Machine : public replica::StateMachine, protected sqlite::BackendListener, protected StoreSwitchListener {
 public:
  // Requires when destroyed: !is_open(), close() has completed, or the member crashed.
  Machine(const io::World& world, sqlite::BackendOptions options);

  const sqlite::BackendOptions& store_options() const { return options_; }

  // Sets the IDs for the headers of responses. No call waits for a response before this is known.
  void set_identity(base::ClusterId cluster, base::MemberId member);
  base::ClusterId cluster() const { return cluster_; }
  base::MemberId member() const { return member_; }
  // It runs when a configuration was applied, or a snapshot installed, from within the state machine, which is not reentrant.
  void set_on_group_applied(io::Callback callback) { on_group_applied_ = callback; }

  // The store's files are open, and close() is due before this is destroyed.
  bool is_open() const { return stores_.is_open(); }
  // Stops applying entries, and completes when the files are closed. A pending install() never completes. Requires: is_open().
  virtual void close(io::Completion& done) { stores_.close(done); }

  // Installing a snapshot replaces the objects below. A read that takes several turns checks generation() on each.
  base::StoreGeneration generation() const { return stores_.current().generation(); }
  sqlite::Backend& backend() { return stores_.current().backend(); }
  const sqlite::Backend& backend() const { return stores_.current().backend(); }
  const Members& members() const { return stores_.current().members(); }
  const Alarms& alarms() const { return stores_.current().alarms(); }

  // Hands a snapshot's chunks to a receiver's attempt.
  static std::unique_ptr<replica::SnapshotSink> sink_for(sqlite::Receiver::Attempt& attempt);

  // Returns the state hashes of the entries that were applied since the store was opened.
  const StateHashes& state_marks() const { return marks_; }
  StateHashes& state_marks() { return marks_; }
  // Returns the state hashes that other members may compare with theirs.
  virtual std::map<base::LogIndex, base::Hash128> reported_hashes() const { return marks_.all(); }
  // The index of the snapshot that the store comes from, unless a majority had confirmed its sender's state. Otherwise 0. After a restart
  // it is an upper limit.
  base::LogIndex copied_at() const { return copied_at_; }
  // Whether this process has applied the leader's notice that its present store has diverged. A fence follows soon.
  bool is_named_for_repair() const { return repair_notice_ == std::pair(member_, generation()); }
  // Runs work off the event loop, if that work needs none of the member's state. close() waits for it.
  OffLoop& off_loop() { return stores_.off_loop(); }
  // The rows in the store's files, for a worker that reads all of them `times` times.
  base::Result<std::unique_ptr<sqlite::RowSnapshot>> take_rows(unsigned times);
  // Returns false if everything applied is in the store's files. Otherwise on_committed() follows on a later turn, when it is, or when a
  // snapshot has replaced the store.
  bool wait_for_commit(CommitWait& wait);

  // The name of a command of this kind in metrics.
  virtual std::string_view name_of_command(std::uint8_t kind) const = 0;
  // The keys that the store holds in memory.
  virtual std::uint64_t key_count() const = 0;
  // An estimate of the memory that they need.
  virtual std::uint64_t key_memory_bytes() const = 0;
  // Returns the revision for the headers of responses, or 0 if the application has no revisions.
  virtual std::int64_t revision() const { return 0; }
  // Obsolete rows are being deleted, so the store is about to shrink.
  virtual bool is_removing() { return false; }
  // The size of the rows that will be deleted soon without any request.
  virtual std::uint64_t expiring_bytes() const { return 0; }
  // Whether the state must know that its history resumes from a backup or a survivor (lineage/lineage.h).
  virtual bool tracks_resumptions() const { return false; }
  // Reads a little, for health checks. Returns the reason if the read is refused. An error is the disk's.
  virtual base::Result<std::optional<ErrorId>> check_read() = 0;

  // replica::StateMachine
  void open(const base::StoreMark& mark, base::LogIndex first_kept, replica::StateMachineListener& listener, io::Completion& done) final;
  base::LogIndex applied() const final { return backend().applied(); }
  base::Hash128 state_hash() const final { return backend().state(); }
  replica::Effect apply_empty(base::EntryId id) override { return finish_entry(id); }
  replica::Effect apply_configuration(base::EntryId id, const raft::Configuration& configuration) final;
  std::uint64_t unmaterialised_bytes() const final { return backend().tail_memory_bytes(); }
  void want_durable() final { backend().want_durable(); }
  bool is_short_of_space() const final { return backend().is_tight(); }
  base::Result<std::unique_ptr<replica::SnapshotSource>> take_snapshot() final;
  std::unique_ptr<replica::SnapshotSink> receive_snapshot(const base::StoreMark& mark) final;
  void install(const base::StoreMark& mark, io::Completion& done) override { stores_.install(mark, done); }

 protected:
  // Call these around each command. They measure it, and end its entry.
  void begin_command(const replica::Command& command);
  replica::Effect finish_command(bool is_good);
  // An override calls these too.
  void on_store_replaced() override;
  void on_room() override;

  const io::World world_;
  const sqlite::BackendOptions options_;
  base::LogIndex copied_at_;
  StoreSwitch stores_;
  const std::unique_ptr<io::WorkQueue> queue_;  // destroyed before the stores, which its jobs use

 private:
  void on_durable(const base::StoreMark& mark) final { listener_->on_durable(mark); }
  void on_failed(const base::Error& error) final { listener_->on_failed(error); }
  replica::Effect finish_entry(base::EntryId id);
  void answer_committed();
  void note_repair(std::string_view alarm);

  replica::StateMachineListener* listener_ = nullptr;
  io::Callback on_group_applied_ = [] {};
  base::ClusterId cluster_;
  base::MemberId member_;
  base::IntrusiveList<CommitWait> committing_;  // in the order of their batches
  StateHashes marks_;
  std::optional<std::pair<base::MemberId, base::StoreGeneration>> repair_notice_;  // the last one
  base::EntryId applying_;
  std::uint8_t applying_kind_ = 0;
  base::Instant applying_since_;
};

}  // namespace node
