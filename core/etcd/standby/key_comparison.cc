#include "core/etcd/standby/key_comparison.h"

#include <algorithm>

#include "core/api/kv.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/etcd/errors.h"

namespace etcd::inline lockstep_internal {

// No row has a revision below 2, so compactions below it make no difference.
std::int64_t KeyComparison::own_compacted() const {
  return std::max<std::int64_t>(1, to_signed(session_.context.machine.store().compacted().value_or(mvcc::Revision())));
}

// A read shows whether the source has compacted further, and a watch that starts too early shows how far.
void KeyComparison::follow_compaction(const Then& then) {
  Connection& source = member_.connection();
  etcdserverpb::RangeRequest read = empty_read();
  read.set_serializable(true);
  read.set_revision(own_compacted());
  source.call_raw(kRangePath, read, [this, &source, read, then](const rpc::Status& status, std::string& /*response*/) {
    if (!is_error(status, ErrorId::compacted)) return status.code == rpc::StatusCode::ok ? then() : on_error_(status);
    etcdserverpb::WatchRequest watch;
    watch.mutable_create_request()->set_key(read.key());
    watch.mutable_create_request()->set_start_revision(read.revision());
    compaction_probe_.on_end = on_error_;
    compaction_probe_.on_data = [this, &source, then](std::string_view message) {
      etcdserverpb::WatchResponse response;
      if (node::parse(response, message) && !response.canceled()) return;
      source.cancel(compaction_probe_);
      compact(response.compact_revision(), then);
    };
    source.open(compaction_probe_, kWatchPath, watch);
  });
}

void KeyComparison::compact(std::int64_t revision, Then then) {
  if (revision <= own_compacted()) return then();
  changes_.wait_for(revision, [this, revision, then = std::move(then)] {
    standby::Step step;
    step.set_compact(revision);
    session_.propose(std::move(step), then);
  });
}

void KeyComparison::compare(std::int64_t revision, OnHashes then) {
  revision_ = revision;
  on_hashes_ = std::move(then);
  request_hash();
}

// HashKV stalls an etcd member. So a failed request is not repeated at once at the next member, and slow ones become rarer.
void KeyComparison::request_hash() {
  static constexpr int kRestPerHash = 100;
  memory_.next_hash_at = session_.now() + session_.context.config.standby.check_interval;
  member_.read_hash([this, sent = session_.now()](const SourceHash& wanted) {
    memory_.next_hash_at = std::max(memory_.next_hash_at, sent + member_.hash_time() * kRestPerHash);
    if (wanted.compacted < own_compacted() || wanted.revision < std::max(wanted.compacted, revision_))
      return session_.end(member_.url() + " sent the hash of an old state");
    changes_.wait_for(wanted.revision, [this, wanted] {
      compact(wanted.compacted, [this, wanted] {
        hash_.emplace(session_.context.machine.store(), mvcc::revision_from(wanted.revision),
                      mvcc::revision_from(session_.state().report().bump_marker()));
        compare_hash(wanted);
      });
    });
  });
}

void KeyComparison::compare_hash(const SourceHash& wanted) {
  if (hash_->is_overtaken()) {
    session_.context.world.observer.reached(base::Mark::standby_hash_overtaken);
    return request_hash();
  }
  const std::optional<mvcc::KvHash> own =
      hash_->run_slice(io::Slice::beside_others(session_.context.loop.budget(), session_.context.config.tuning.walk_step_items));
  if (!own) return session_.after({}, [this, wanted] { compare_hash(wanted); });
  ASSERT(own->revision == wanted.revision);
  const bool differs = own->hash != wanted.value;
  // etcd's hash may include a part of a concurrent compaction, so only a second difference counts.
  if (!std::exchange(has_seen_difference_, differs) && differs) return request_hash();
  std::exchange(on_hashes_, nullptr)({wanted, own->hash});
}

}  // namespace etcd
