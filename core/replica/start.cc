// The start: from what the disks remember to a member that runs.
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/replica/replica.h"

namespace replica::inline lockstep_internal {

namespace {

base::Result<raft::Configuration> newest_configuration_in(const wal::State& state) {
  std::string_view bytes = state.start.configuration;
  for (const base::Entry& entry : state.entries) {
    if (entry.kind == base::EntryKind::configuration) bytes = entry.bytes();
  }
  return raft::decode_configuration(bytes);
}

// Requires: all of them can be decoded.
raft::Configuration newest_configuration(const wal::State& state) { return *newest_configuration_in(state); }

}  // namespace

void Replica::start() {
  ASSERT(!driver_.has_raft());
  const Options& options = driver_.options;
  wal::State initial;
  initial.identity = options.identity;
  initial.start.configuration = raft::encode(options.configuration);
  initial.store_mark = {base::StoreGeneration(1), base::LogIndex()};
  boot_.start(options.wal, std::move(initial), *this, options.repair);
}

void Replica::on_booted(base::Result<Booted> booted) {
  if (driver_.is_stopped()) return;
  RepairListener* const repair = driver_.options.repair;
  if (boot_.is_store_damaged() && repair != nullptr && repair->on_store_damaged(booted.error())) {
    driver_.fence();
    booted = boot_.take_log();
  }
  if (!booted) return stop(booted.error());
  driver_.identity = booted->state.identity;
  if (const base::Status good = check_boot(booted->state); !good) return stop(good.error());
  if (driver_.options.goes_on_alone && newest_configuration(booted->state).members.size() > 1) {
    if (const base::Status alone = begin_alone(std::move(*booted)); !alone) stop(alone.error());
    return;
  }
  const wal::State state = booted->state;  // shared bytes; the log wants to know them as well
  begin(state, std::move(*booted));
}

// Raft trusts what it is given: whatever cannot be read is refused here.
base::Status Replica::check_boot(const wal::State& state) const {
  const base::Result<raft::Configuration> configuration = raft::decode_configuration(state.start.configuration);
  if (!configuration) return base::fail(configuration.error());
  for (const base::Entry& entry : state.entries) {
    if (entry.kind != base::EntryKind::configuration) continue;
    if (const auto changed = raft::decode_configuration(entry.bytes()); !changed) return base::fail(changed.error());
  }
  // That the group does not have this member yet, or any more, is no damage: one that joined reads how the group began, and of its removal
  // the tenant's state tells.
  if (driver_.transport == nullptr && newest_configuration(state).members.size() != 1 && !driver_.options.goes_on_alone) {
    return base::fail(base::Code::invalid, "the WAL belongs to a cluster of several members, but this member has no peer transport");
  }
  return {};
}

// The whole log stays, as if this member had been elected. (Etcd drops what it does not know to be committed; here the disk's word on
// that is a hint, and lags behind what clients were told.) The new entry has a term of its own: it must not be taken for another one of
// the same place.
base::Status Replica::begin_alone(Booted booted) {
  wal::State state = booted.state;
  const raft::Configuration before = newest_configuration(state);
  const raft::Member* const self = before.find(identity().member);
  if (self == nullptr) {
    return base::fail(base::Code::invalid, "this member (" + base::to_text(identity().member) + ") was removed or never learned that it was added, so it "
                                           "cannot form a new single-member cluster");
  }
  const raft::Configuration alone{{raft::Member{self->id, false, self->context}}};
  const base::Entry entry{{state.hard_state.term.next(), state.last().index.next()},
                          base::EntryKind::configuration,
                          std::make_shared<const std::string>(raft::encode(alone))};
  state.hard_state = {entry.id.term, base::MemberId::none, entry.id.index};
  state.entries.push_back(entry);
  driver_.open_log(std::move(booted), *this);
  raft::Output output;
  output.hard_state = state.hard_state;
  output.entries.push_back(entry);
  driver_.writer().add(output);
  driver_.writer().flush(entry.id.index);
  alone_ = std::move(state);
  return {};
}

std::optional<Replica::Self> Replica::self() const {
  if (driver_.has_raft()) return Self{identity(), configuration()};
  const wal::State* const log = boot_.log_of_failure();
  if (log == nullptr) return std::nullopt;
  base::Result<raft::Configuration> group = newest_configuration_in(*log);
  return group ? std::optional(Self{log->identity, std::move(*group)}) : std::nullopt;
}

void Replica::begin(const wal::State& state, std::optional<Booted> log) {
  StateMachine& machine = driver_.machine;
  const base::LogIndex applied = is_fenced() ? state.store_mark.applied : machine.applied();
  raft::Remembered remembered;
  remembered.hard_state = state.hard_state;
  remembered.last_dropped = state.start.last_dropped;
  remembered.configuration = *raft::decode_configuration(state.start.configuration);
  remembered.entries = state.entries;
  remembered.applied = applied;
  driver_.start_raft(std::move(remembered));
  applier_.begin(state, applied);
  role_watch_.begin(raft(), identity().member);
  proposer_.proposals().begin(world_.random.draw("request-id", {}));
  reads_.begin(world_.random.draw("read-token", {}));
  world_.observer.on_event(io::Recovered{raft().log().first_index(), state.last(), {state.store_mark.generation, applied},
                                         is_fenced() ? base::Hash128() : machine.state_hash(), identity().member, state.start.configuration});
  if (log) driver_.open_log(std::move(*log), *this);
  world_.clock.arm(tick_timer_, world_.clock.now());
  applier_.observe_commits();
  apply_slice();
  if (driver_.is_stopped()) return;
  // A store without room brings its mark no further, and the log in front of it may be what takes the room.
  if (!is_fenced() && machine.is_short_of_space()) snapshots_.truncate_log();
  listener_.on_started();
  if (!driver_.is_stopped() && driver_.transport != nullptr) driver_.transport->start(*this);
}

}  // namespace replica
