#include "core/etcd/standby/own_rows.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {
namespace {

// It follows all rows that the source can have at that revision.
void add_own_row(const standby::State& state, std::int64_t revision, std::string record, standby::Step& step) {
  ASSERT(revision > state.revision());  // published rows never change
  ASSERT(revision >= state.last_main());
  constexpr std::int64_t kFirstOwnSub = std::int64_t{1} << 40U;
  const std::int64_t sub = std::max(state.last_sub() + 1, kFirstOwnSub) + step.rows_size();
  standby::Row& row = *step.add_rows();
  row.set_main(revision);
  row.set_sub(sub);
  row.set_record(std::move(record));
}

void bump_and_promote(Session& session) {
  standby::Step step = session.transition(standby::PROMOTED);
  publish_at(session, session.state().bumped_revision(), step);
  ASSERT(step.publish() > session.state().revision());
  step.set_compact(step.publish());
  session.propose(std::move(step), [] {});
}

}  // namespace

std::optional<mvcc::Record> read_own_record(Session& session, const mvcc::KeyVersion& version) {
  const base::Result<std::string_view> bytes = session.context.machine.store().read(version);
  const base::Result<mvcc::Record> record = bytes ? mvcc::decode(*bytes) : base::fail(bytes.error());
  if (record) return *record;
  session.end(record.error().detail);
  session.context.failure.on_read_failed(record.error());
  return std::nullopt;
}

void rewrite_keys(Session& session, mvcc::Revision at, std::int64_t revision, Rewrite rewrite, Then then, const std::string& from) {
  const io::Slice slice = io::Slice::beside_others(session.context.loop.budget(), session.context.config.tuning.walk_step_items);
  standby::Step step;
  std::size_t bytes = 0;
  const auto visit = [&](std::string_view key, const mvcc::KeyVersion& version) {
    session.context.loop.budget().pay(io::Work::row_copied);
    if (std::optional<std::string> record = rewrite(key, version)) {
      bytes += record->size();
      add_own_row(session.state(), revision, std::move(*record), step);
    }
    return std::cmp_less(step.rows_size(), session.limits().step_items) && bytes < session.limits().step_bytes && !slice.is_over() &&
           !session.is_over();
  };
  const auto next = session.context.machine.store().visit_slice({from, mvcc::kOpenEnd}, at, slice.left(io::Work::key_seen), visit);
  Then resume = [&session, at, revision, rewrite = std::move(rewrite), then = std::move(then), next] {
    next ? rewrite_keys(session, at, revision, rewrite, then, *next) : then();
  };
  if (step.rows_size() == 0) return session.after({}, std::move(resume));
  session.propose(std::move(step), std::move(resume));
}

// A store takes its revision from its last row. As after a restore, that may be the tombstone of a key that does not exist.
void publish_at(Session& session, std::int64_t revision, standby::Step& step) {
  step.set_publish(revision);
  if (session.state().last_main() == revision) return;
  std::string key(1, '\0');
  while (session.context.machine.store().find(key, kStagedRevision)) key.push_back('\0');
  add_own_row(session.state(), revision, mvcc::encode({.key = key}), step);
}

void force_promotion(Session& session) {
  ASSERT(session.state().phase() == standby::FORCING);
  ASSERT(session.state().bumped_revision() > session.state().last_main());
  if (session.state().last_main() == session.state().revision()) return bump_and_promote(session);
  mvcc::Store& store = session.context.machine.store();
  const std::int64_t revision = session.state().bumped_revision() - 1;
  const Rewrite remove_new = [&store](std::string_view key, const mvcc::KeyVersion& /*version*/) {
    return store.find(key, store.current()) ? std::nullopt : std::optional(mvcc::encode({.key = key}));
  };
  const Rewrite restore_old = [&session, &store, revision](std::string_view key,
                                                           const mvcc::KeyVersion& version) -> std::optional<std::string> {
    if (store.find(key, kStagedRevision) == version) return std::nullopt;
    std::optional<mvcc::Record> record = read_own_record(session, version);
    if (!record) return std::nullopt;
    record->mod_revision = revision;
    return mvcc::encode(*record);
  };
  session.context.world.observer.log(io::Level::warn, "standby undoes changes that it has received only in part");
  rewrite_keys(session, kStagedRevision, revision, remove_new, [&session, &store, revision, restore_old] {
    rewrite_keys(session, store.current(), revision, restore_old, [&session] { bump_and_promote(session); });
  });
}

}  // namespace etcd
