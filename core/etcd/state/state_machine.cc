#include "core/etcd/state/state_machine.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/etcd/state/apply_command.h"
#include "core/etcd/state/change_log.h"
#include "core/etcd/state/range_scan.h"
#include "storage/mvcc/store_options.h"

namespace etcd::inline lockstep_internal {

StateMachine::StateMachine(const io::World& world, sqlite::BackendOptions options, CompactionPace pace, node::Level understood,
                           std::uint64_t slice_steps_max, const Limits& limits)
    : node::Machine(world, mvcc::for_records(std::move(options))),
      pace_(pace),
      understood_(understood),
      slice_steps_max_(slice_steps_max),
      limits_(limits) {}

Header StateMachine::header() const { return {cluster(), member(), open_store().store().current(), open_store().backend().applied_term()}; }

std::unique_ptr<node::Store> StateMachine::make_store() {
  auto store = std::make_unique<OpenStore>(world_, options_, pace_, *queue_);
  store->set_change_listener(*this);
  store->leases().set_listener(lease_listener_);
  store->users().set_listener(login_listener_);
  return store;
}

void StateMachine::set_lease_listener(AppliedLeaseListener* listener) {
  lease_listener_ = listener;
  stores_.visit([listener](node::Store& store) { static_cast<OpenStore&>(store).leases().set_listener(listener); });
}

void StateMachine::set_login_listener(LoginListener* listener) {
  login_listener_ = listener;
  stores_.visit([listener](node::Store& store) { static_cast<OpenStore&>(store).users().set_listener(listener); });
}

// An entry in progress is dropped. No reader has seen its changes, and the log still has it.
void StateMachine::close(io::Completion& done) {
  run_.leave();
  node::Machine::close(done);
}

void StateMachine::install(const base::StoreMark& mark, io::Completion& done) {
  run_.leave();
  node::Machine::install(mark, done);
}

void StateMachine::on_room() {
  open_store().compactor().on_room();
  node::Machine::on_room();
}

void StateMachine::on_store_replaced() {
  if (follower_ != nullptr) follower_->on_store_replaced(open_store().replaced_revision());
  if (lease_listener_ != nullptr) lease_listener_->on_leases_replaced();
  if (login_listener_ != nullptr) login_listener_->on_all_tokens_void();
  node::Machine::on_store_replaced();
  notify_standby_listener();
}

void StateMachine::notify_standby_listener() {
  if (standby_listener_ != nullptr && standby().state().phase() != standby::NONE) world_.loop.on_next_turn(*standby_listener_);
}

// Reads the first key, without its value.
base::Result<std::optional<node::ErrorId>> StateMachine::check_read() {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(std::string(1, '\0'));  // all keys from there on
  request.set_limit(1);
  request.set_keys_only(true);
  RangeScan scan;
  if (const Refusal refused = scan.begin(store(), request, store().current())) return refused;
  std::string found;
  return scan.run(store(), request, ScanBudget{1, 1, 1}, found);
}

std::string_view StateMachine::name_of_command(std::uint8_t kind) const {
  if (kind == static_cast<std::uint8_t>(TimedRead::range)) return "Range";
  if (kind == static_cast<std::uint8_t>(TimedRead::txn)) return "ReadonlyTxn";
  return name_of(CommandKind{kind});
}

// --- applying ---------------------------------------------------------------------------------------

replica::Effect StateMachine::apply_empty(base::EntryId id) {
  const replica::Effect effect = node::Machine::apply_empty(id);
  if (lease_listener_ != nullptr) lease_listener_->on_empty_applied(id);
  return effect;
}

base::Result<replica::Effect> StateMachine::apply(const replica::Command& command, std::string* response) {
  ASSERT(!run_.is_open());
  const Header header{cluster(), member(), mvcc::Revision(), command.id.term};
  begin_command(command);
  std::optional<ChangeLog> changes;
  if (!command.bytes.empty() && ChangeLog::covers(CommandKind(command.bytes.front())))
    changes.emplace(world_.observer, open_store(), cluster(), member());
  run_.forget_refusal();
  const bool was_standby = standby().is_active();
  if (base::Status status = apply_command(open_store(), command, understood_, header, response, run_); !status)
    return base::fail(status.error());
  if (changes && !run_.refusal()) changes->log_command(*decode_command(command.bytes));
  if (was_standby || standby().is_active()) notify_standby_listener();
  if (was_standby != standby().is_active() && lease_listener_ != nullptr) lease_listener_->on_standby_changed(command.id);
  const bool sets_level = CommandKind(command.bytes.front()) == CommandKind::raise_level;
  if (sets_level && lease_listener_ != nullptr) lease_listener_->on_level_set(command.id);
  return run_.is_open() ? go_on(response) : finish_run();
}

// As in etcd, compacting an already compacted revision counts as a success.
replica::Effect StateMachine::finish_run() { return finish_command(!run_.refusal() || run_.refusal() == ErrorId::compacted); }

base::Result<replica::Effect> StateMachine::go_on(std::string* response) {
  const io::Slice slice(world_.loop.budget(), slice_steps_max_);
  if (base::Status status = run_.run(slice, response); !status) return base::fail(status.error());
  if (run_.is_open()) return replica::Effect();
  return finish_run();
}

}  // namespace etcd
