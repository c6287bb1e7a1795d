#include "core/etcd/state/state_machine.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/etcd/state/apply_command.h"
#include "core/etcd/state/change_log.h"

namespace etcd {

StateMachine::StateMachine(const io::World& world, sqlite::BackendOptions options, CompactionPace pace, Level understood,
                           std::uint64_t slice_steps_max, const Limits& limits)
    : world_(world),
      options_(std::move(options)),
      pace_(pace),
      understood_(understood),
      slice_steps_max_(slice_steps_max),
      limits_(limits),
      stores_(world_, options_, *this, *this),
      queue_(world.workers.open_queue("store")) {}

void StateMachine::set_identity(base::ClusterId cluster, base::MemberId member) {
  ASSERT(member != base::MemberId::none);
  cluster_ = cluster;
  member_ = member;
}

Header StateMachine::header() const { return {cluster_, member_, open_store().store().current(), open_store().backend().applied_term()}; }

std::unique_ptr<OpenStore> StateMachine::make_store() {
  auto store = std::make_unique<OpenStore>(world_, options_, pace_, *queue_);
  store->set_change_listener(*this);
  store->leases().set_listener(lease_listener_);
  store->users().set_listener(login_listener_);
  return store;
}

void StateMachine::set_lease_listener(AppliedLeaseListener* listener) {
  lease_listener_ = listener;
  stores_.visit([listener](OpenStore& store) { store.leases().set_listener(listener); });
}

void StateMachine::set_login_listener(LoginListener* listener) {
  login_listener_ = listener;
  stores_.visit([listener](OpenStore& store) { store.users().set_listener(listener); });
}

void StateMachine::open(const base::StoreMark& mark, base::LogIndex first_kept, replica::StateMachineListener& listener,
                        io::Completion& done) {
  listener_ = &listener;
  stores_.open(mark, first_kept, done);
}

// An entry in progress is dropped. No reader has seen its changes, and the log still has it.
void StateMachine::close(io::Completion& done) {
  run_.leave();
  stores_.close(done);
}

void StateMachine::install(const base::StoreMark& mark, io::Completion& done) {
  run_.leave();
  stores_.install(mark, done);
}

void StateMachine::on_room() {
  open_store().compactor().on_room();
  answer_committed();
  listener_->on_room();
}

bool StateMachine::wait_for_commit(CommitWait& wait) {
  wait.batch_ = backend().newest_batch();
  if (wait.batch_ <= backend().stored_batch()) return false;
  committing_.push_back(wait);
  return true;
}

void StateMachine::answer_committed() {
  while (!committing_.is_empty() && committing_.front().batch_ <= backend().stored_batch()) committing_.pop_front().on_committed();
}

// --- snapshots --------------------------------------------------------------------------------------

namespace {

class Source final : public replica::SnapshotSource {
 public:
  explicit Source(std::unique_ptr<sqlite::Snapshot> snapshot) : snapshot_(std::move(snapshot)) {}
  base::LogIndex applied() const override { return snapshot_->applied(); }
  base::Result<bool> read(std::size_t bytes, std::string& piece) override { return snapshot_->read(bytes, piece); }
  replica::SourceProgress progress() const override {
    const sqlite::Snapshot::Progress progress = snapshot_->progress();
    return {progress.read_bytes, progress.bytes, progress.wal_bytes, progress.wal_bytes_max};
  }

 private:
  const std::unique_ptr<sqlite::Snapshot> snapshot_;
};

class Sink final : public replica::SnapshotSink {
 public:
  explicit Sink(sqlite::Receiver::Attempt& attempt) : attempt_(attempt) {}
  ~Sink() override { attempt_.let_go(); }
  void take(std::string piece, io::Completion& done) override { attempt_.take(std::move(piece), done); }
  void end(io::Completion& done) override { attempt_.end(done); }

 private:
  sqlite::Receiver::Attempt& attempt_;
};

}  // namespace

base::Result<std::unique_ptr<replica::SnapshotSource>> StateMachine::take_snapshot() {
  // A member that has just received a snapshot may become leader before it is installed.
  if (stores_.is_switching()) return base::fail(base::Code::overloaded, "a snapshot is being installed");
  base::Result<std::unique_ptr<sqlite::Snapshot>> snapshot = open_store().backend().take_snapshot();
  if (!snapshot) return base::fail(snapshot.error());
  return std::make_unique<Source>(std::move(*snapshot));
}

base::Result<std::unique_ptr<sqlite::RowSnapshot>> StateMachine::take_rows(unsigned times) {
  if (stores_.is_switching()) return base::fail(base::Code::unavailable, "a snapshot is being installed");
  return backend().take_rows(times);
}

std::unique_ptr<replica::SnapshotSink> StateMachine::receive_snapshot(const base::StoreMark& mark) {
  sqlite::Receiver::Attempt* const attempt = stores_.receive(mark);
  return attempt == nullptr ? nullptr : std::make_unique<Sink>(*attempt);
}

void StateMachine::on_store_replaced(mvcc::Revision old_current) {
  marks_.forget();
  if (group_listener_ != nullptr) group_listener_->on_group_applied();
  if (follower_ != nullptr) follower_->on_store_replaced(old_current);
  if (lease_listener_ != nullptr) lease_listener_->on_leases_replaced();
  if (login_listener_ != nullptr) login_listener_->on_all_tokens_void();
  while (!committing_.is_empty()) committing_.pop_front().on_committed();
}

// --- applying ---------------------------------------------------------------------------------------

replica::Effect StateMachine::apply_empty(base::EntryId id) {
  const replica::Effect effect = finish_entry(id);
  if (lease_listener_ != nullptr) lease_listener_->on_empty_applied(id);
  return effect;
}

replica::Effect StateMachine::finish_entry(base::EntryId id) {
  ASSERT(!stores_.is_switching());
  const sqlite::Changes changes = open_store().backend().finish_entry(id);
  marks_.note(id.index, changes.state);
  return {changes.effect, changes.state};
}

replica::Effect StateMachine::apply_configuration(base::EntryId id, const raft::Configuration& configuration) {
  const ChangeLog changes(world_.observer, open_store(), cluster_, member_);
  open_store().members().follow(configuration);
  changes.log_members();
  const replica::Effect effect = finish_entry(id);
  if (group_listener_ != nullptr) group_listener_->on_group_applied();
  return effect;
}

base::Result<replica::Effect> StateMachine::apply(const replica::Command& command, std::string* response) {
  ASSERT(!run_.is_open());
  const Header header{cluster_, member_, mvcc::Revision(), command.id.term};
  applying_ = command.id;
  applying_kind_ = command.bytes.empty() ? 0 : static_cast<std::uint8_t>(command.bytes.front());
  applying_since_ = world_.clock.moment();
  std::optional<ChangeLog> changes;
  if (ChangeLog::covers(CommandKind{applying_kind_})) changes.emplace(world_.observer, open_store(), cluster_, member_);
  run_.forget_refusal();
  if (base::Status status = apply_command(open_store(), command, understood_, header, response, run_); !status)
    return base::fail(status.error());
  if (changes && !run_.refusal()) changes->log_command(*decode_command(command.bytes));
  return run_.is_open() ? go_on(response) : finish_command();
}

// As in etcd, compacting an already compacted revision counts as a success.
replica::Effect StateMachine::finish_command() {
  const base::Duration duration = world_.clock.moment() - applying_since_;
  const bool is_good = !run_.refusal() || run_.refusal() == ErrorId::compacted;
  io::Measures& measures = world_.observer.measures();
  measures.add(io::TimedByKind::apply, applying_kind_, is_good, duration);
  measures.note_apply(duration);
  return finish_entry(applying_);
}

base::Result<replica::Effect> StateMachine::go_on(std::string* response) {
  const io::Slice slice(world_.loop.budget(), slice_steps_max_);
  if (base::Status status = run_.run(slice, response); !status) return base::fail(status.error());
  if (run_.is_open()) return replica::Effect();
  return finish_command();
}

}  // namespace etcd
