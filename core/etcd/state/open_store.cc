#include "core/etcd/state/open_store.h"

#include <utility>

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

namespace {

// The in-memory data of a replaced store, with an allocation per key and lease.
struct RetiredStore {
  // Moves that data out of the store, which may only be destroyed afterwards.
  explicit RetiredStore(OpenStore& store) : keys(std::move(store.store())), leases(std::move(store.leases())) {}
  mvcc::Store keys;
  Leases leases;
};

}  // namespace

OpenStore::OpenStore(const io::World& world, const sqlite::BackendOptions& options, CompactionPace pace, io::WorkQueue& queue)
    : node::Store(world, options, queue),
      store_(backend()),
      compactor_(world, store_, backend(), pace),
      downgrade_(backend()),
      leases_(backend()),
      users_(backend()),
      loader_(pace.block_size) {
  store_.set_listener(*this);
}

void OpenStore::on_row(const sqlite::RowView& row) {
  if (row.bucket == sqlite::Bucket::members && row.id == Standby::kRow) return standby_.on_row(row);
  switch (row.bucket) {
    case sqlite::Bucket::key:
      if (const base::Result<mvcc::Record> record = loader_.on_key_row(row)) leases_.follow(mvcc::kind_of(row), *record);
      return;
    case sqlite::Bucket::compaction: return loader_.on_row(row);
    case sqlite::Bucket::members: return row.id == DowngradeJob::kRow ? downgrade_.on_row(row) : node::Store::on_row(row);
    case sqlite::Bucket::lease: return leases_.on_row(row);
    case sqlite::Bucket::alarm: return node::Store::on_row(row);
    case sqlite::Bucket::auth: return users_.on_row(row);
  }
}

// Here, and not on the loop: both look at every key.
void OpenStore::on_last_row_seen() {
  loaded_ = loader_.take();
  leases_loaded_ = leases_.load();
}

void OpenStore::on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) {
  leases_.on_changes(changes);
  if (change_listener_ != nullptr) change_listener_->on_changes(revision, changes);
}

void OpenStore::on_many_changes(mvcc::Revision revision) {
  leases_.on_many_changes();
  if (change_listener_ != nullptr) change_listener_->on_many_changes(revision);
}

base::Status OpenStore::adopt() {
  ASSERT(loaded_.has_value());
  base::Result<mvcc::Loaded> loaded = std::move(*loaded_);
  loaded_.reset();
  if (!loaded) return base::fail(std::move(loaded.error()));
  if (base::Status adopted = node::Store::adopt(); !adopted) return adopted;
  if (base::Status standby = standby_.loaded(); !standby) return standby;
  if (standby_.is_active()) loaded->current = mvcc::revision_from(standby_.state().revision());  // later rows are staged
  if (base::Status downgrade = downgrade_.loaded(); !downgrade) return downgrade;
  if (base::Status users = users_.loaded(); !users) return users;
  if (!leases_loaded_) return leases_loaded_;
  store_.adopt(std::move(*loaded));
  compactor_.wake();  // a crash may have brought rows back
  return {};
}

void OpenStore::close(io::Completion& done) {
  compactor_.stop();
  node::Store::close(done);
}

base::Status OpenStore::take_over(node::Store& old) {
  auto& before = static_cast<OpenStore&>(old);
  // This is possible only if some member's history has diverged.
  if (store_.current() < before.store_.current() || store_.compacted() < before.store_.compacted()) {
    return base::fail(base::Code::damaged, "the received snapshot has a later log index than the local store, but an earlier revision");
  }
  replaced_revision_ = before.store_.current();
  compactor_.take_over(before.compactor_);
  store_.counts = before.store_.counts;
  return {};
}

std::shared_ptr<void> OpenStore::retire() { return std::make_shared<RetiredStore>(*this); }

}  // namespace etcd
