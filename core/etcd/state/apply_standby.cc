#include "core/etcd/state/apply_standby.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "core/base/proto_wire.h"
#include "core/etcd/errors.h"
#include "core/etcd/work.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {
namespace {

// A lease gets this TTL, in seconds, if a key names it before the leader has read its real TTL from the source.
constexpr std::int64_t kProvisionalTtl = 60;
// No counter overflows below this.
constexpr std::int64_t kStepNumberMax = std::int64_t{1} << 61U;

// Replaces all users and roles. Readers see the old ones until the entry ends.
class UsersEntry final : public KeyEntry {
 public:
  UsersEntry(OpenStore& store, std::string records)
      : store_(store), records_(std::move(records)), old_rows_(store.users().all_rows()), users_(store.backend()) {
    for (const AuthRow& row : old_rows_) last_id_ = std::max(last_id_, row.id);
  }

  base::Result<Refusal> change(const io::Slice& slice) override {
    sqlite::Backend& backend = store_.backend();
    while (!is_changed() && !slice.is_over()) {
      backend.budget().pay(io::Work::row_added);
      if (!unread_.empty()) {
        if (!read_record()) return Refusal(ErrorId::unmarshal_failed);
      } else if (!old_rows_.empty()) {
        backend.erase(sqlite::Bucket::auth, old_rows_.back().id, old_rows_.back().hash);
        old_rows_.pop_back();
      } else {
        backend.put(std::move(new_rows_[written_++]), nullptr);
      }
    }
    return Refusal();
  }
  bool is_changed() const override { return unread_.empty() && old_rows_.empty() && written_ == new_rows_.size(); }
  void end() override { store_.users().exchange_with(users_); }
  bool is_large() const override { return true; }

 private:
  bool read_record() {
    const std::optional<std::string_view> record = base::take_varint(unread_) ? base::wire::take_bytes(unread_) : std::nullopt;
    if (!record) return false;
    new_rows_.push_back({sqlite::Bucket::auth, ++last_id_, 0, 0, std::string(*record)});
    users_.on_row(new_rows_.back().view());
    return !unread_.empty() || users_.loaded();
  }

  OpenStore& store_;
  const std::string records_;
  std::string_view unread_ = records_;
  std::vector<AuthRow> old_rows_;
  std::vector<sqlite::Row> new_rows_;
  std::size_t written_ = 0;
  std::uint64_t last_id_ = 0;
  Users users_;
};

// The rows must continue the store's history, or the store would not open again.
bool step_fits(const standby::State& state, const standby::Step& step) {
  const int items = step.rows_size() + step.leases_size();
  const bool changes_data = items > 0 || step.publish() != 0 || step.compact() != 0 || step.has_users();
  if (step.session() != state.session() && (step.session() != 0 || changes_data)) return false;
  if (items > kStepItemsMax) return false;
  std::pair last(state.last_main(), state.last_sub());
  bool has_published_row = step.publish() == 0 || step.publish() == state.last_main();
  for (const standby::Row& row : step.rows()) {
    const std::pair position(row.main(), row.sub());
    const base::Result<mvcc::Record> record = mvcc::decode(row.record());
    if (!record || position <= last || row.main() <= state.revision() || row.sub() < 0) return false;
    if (!mvcc::is_record_of(*record, row.main()) || std::max({row.main(), row.sub(), record->version}) > kStepNumberMax) return false;
    has_published_row = has_published_row || row.main() == step.publish();
    last = position;
  }
  const bool leaves_staged_rows = last.first > std::max(state.revision(), step.publish());
  if (step.transition().to() == standby::PROMOTED && step.transition().from() == state.phase() && leaves_staged_rows) return false;
  const auto is_valid = [](const standby::Lease& lease) { return lease.id() != 0 && lease.ttl() >= 0 && lease.ttl() <= kLeaseTtlMax; };
  return has_published_row && std::all_of(step.leases().begin(), step.leases().end(), is_valid);
}

void add_source_rows(OpenStore& store, const standby::Step& step, standby::State& state) {
  mvcc::Store& keys = store.store();
  // Watchers get a revision directly if this step has all of it. Otherwise they read it from the store.
  bool is_whole = state.last_main() == state.revision();
  std::vector<mvcc::KeyChange> changes;
  const auto end_revision = [&] {
    store.leases().on_changes(changes);
    if (state.last_main() > state.revision() && state.last_main() <= step.publish()) {
      keys.publish(mvcc::revision_from(state.last_main()), std::exchange(is_whole, true) ? &changes : nullptr);
      state.set_revision(state.last_main());
    }
    changes.clear();
  };
  for (const standby::Row& row : step.rows()) {
    if (row.main() != state.last_main()) end_revision();
    const mvcc::Record record = *mvcc::decode(row.record());
    if (record.lease != 0 && store.leases().find(LeaseId{record.lease}) == nullptr) {
      keys.budget().pay(work::kLeaseSeen);
      store.leases().grant(LeaseId{record.lease}, kProvisionalTtl);
    }
    is_whole = is_whole && row.main() == state.revision() + 1;
    changes.push_back({record.version == 0 ? mvcc::RowKind::tombstone : mvcc::RowKind::put, record, row.record()});
    keys.stage(mvcc::revision_from(row.main()), mvcc::SubRevision(static_cast<std::uint64_t>(row.sub())), changes.back());
    state.set_last_main(row.main());
    state.set_last_sub(row.sub());
  }
  end_revision();
}

void set_source_lease(Leases& leases, LeaseId id, std::int64_t ttl) {
  const Lease* const known = leases.find(id);
  if (ttl > 0) return known == nullptr ? leases.grant(id, ttl) : leases.set_ttl(id, ttl);
  if (known != nullptr && known->keys.empty()) leases.remove(id);
}

// From here on the leader may lift the fence of that promotion, and no request that names it has an effect.
void abort_promotion(standby::State& state, const std::string& reason) {
  state.set_phase(standby::FOLLOWING);
  state.set_fence(state.fence() + 1);
  state.set_abort_reason(reason);
  state.mutable_report()->clear_responding();
}

bool may_abort(standby::Phase phase) { return phase >= standby::FOLLOWING && phase <= standby::FORCE_WAITING; }

void make_transition(standby::State& state, const standby::Transition& transition) {
  constexpr std::array kForward = {std::pair(standby::COPYING, standby::FOLLOWING), std::pair(standby::FENCING, standby::FENCED),
                                   std::pair(standby::WAITING, standby::PROMOTED), std::pair(standby::FORCE_WAITING, standby::FORCING),
                                   std::pair(standby::FORCING, standby::PROMOTED)};
  if (transition.from() != state.phase() || transition.fence() != state.fence()) return;
  if (transition.to() == standby::FOLLOWING && may_abort(state.phase())) return abort_promotion(state, transition.abort_reason());
  if (std::find(kForward.begin(), kForward.end(), std::pair(transition.from(), transition.to())) == kForward.end()) return;
  state.set_phase(transition.to());
  if (state.phase() != standby::FORCING) return;
  state.set_bumped_revision(std::clamp(state.report().source_revision(), state.last_main(), kStepNumberMax) + state.bump());
  state.set_session(UINT64_MAX);  // nothing more may come from the source
}

}  // namespace

bool is_unused(const mvcc::Store& store, const Leases& leases, const Users& users) {
  return store.current() == mvcc::kEmptyStoreRevision && leases.all().empty() && users.revision() == 1;
}

bool apply_step(OpenStore& store, standby::Step& step, base::LogIndex index, EntryRun& run) {
  standby::State state = store.standby().state();
  if (state.phase() == standby::NONE && step.first_fence() != 0 && is_unused(store.store(), store.leases(), store.users())) {
    state.set_phase(standby::COPYING);
    state.set_revision(to_signed(mvcc::kEmptyStoreRevision));
    state.set_last_main(state.revision());
    state.set_first_fence(step.first_fence());
    state.set_fence(step.first_fence());
  }
  if (state.phase() == standby::NONE || state.phase() == standby::PROMOTED || !step_fits(state, step)) return false;
  if (step.begins_session()) state.set_session(index.value());
  if (step.rows_size() > 0 && (state.phase() == standby::FENCED || state.phase() == standby::WAITING)) {
    abort_promotion(state, "the source's keys changed after the comparison, so its alarm must have been disarmed");
  }
  const std::int64_t revision_before = state.revision();
  add_source_rows(store, step, state);
  if (step.compact() > 0) {
    store.store().begin_entry();
    static_cast<void>(store.store().compact(step.compact()));  // it may be compacted already
    store.store().end_entry();
    store.compactor().on_compaction();
  }
  for (const standby::Lease& lease : step.leases()) {
    store.store().budget().pay(work::kLeaseSeen);
    set_source_lease(store.leases(), LeaseId{lease.id()}, lease.ttl());
  }
  state.mutable_report()->MergeFrom(step.report());
  make_transition(state, step.transition());
  if (state.phase() == standby::PROMOTED) state.set_revision(revision_before);
  store.standby().set(std::move(state));
  if (step.has_users()) run.begin(store.store(), std::make_unique<UsersEntry>(store, std::move(*step.mutable_users())));
  return true;
}

void apply_control(Standby& standby, const standby::ControlRequest& request) {
  standby::State state = standby.state();
  const standby::Phase from = state.phase();
  const standby::Phase to = request.phase();
  if (request.fence() != state.fence() || !may_abort(from)) return;
  const bool is_possible = to == standby::FOLLOWING ||
                           (to == standby::FENCING && from == standby::FOLLOWING && state.report().stopped().empty()) ||
                           (to == standby::WAITING && (from == standby::FENCED || from == standby::WAITING)) ||
                           (to == standby::FORCE_WAITING && request.bump() > 0 && request.bump() <= kBumpMax);
  if (!is_possible) return;
  state.set_phase(to);
  state.set_skips_wait(request.skips_wait());
  state.set_bump(request.bump());
  if (to == standby::FOLLOWING) abort_promotion(state, "an operator requested it");
  standby.set(std::move(state));
}

}  // namespace etcd
