// core/etcd/state/open_store.h: one generation of a member's store, with all that is made of its rows.
//
// A raft snapshot brings another generation: another one of these opens beside the old one and takes its place.
#pragma once

#include <optional>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/etcd/state/compactor.h"
#include "core/etcd/state/downgrade_job.h"
#include "core/etcd/state/leases.h"
#include "core/etcd/state/standby.h"
#include "core/etcd/state/users.h"
#include "core/node/state/store.h"
#include "io/world.h"
#include "storage/mvcc/loader.h"
#include "storage/mvcc/store.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

class OpenStore final : public node::Store, private mvcc::ChangeListener {
 public:
  // All references outlive it.
  OpenStore(const io::World& world, const sqlite::BackendOptions& options, CompactionPace pace, io::WorkQueue& queue);

  void close(io::Completion& done) override;
  base::Status take_over(node::Store& old) override;
  std::shared_ptr<void> retire() override;
  // The current revision of the store that this one replaced.
  mvcc::Revision replaced_revision() const { return replaced_revision_; }

  // A further listener to each entry's changes; it outlives this.
  void set_change_listener(mvcc::ChangeListener& listener) { change_listener_ = &listener; }

  mvcc::Store& store() { return store_; }
  const mvcc::Store& store() const { return store_; }
  Compactor& compactor() { return compactor_; }
  Leases& leases() { return leases_; }
  const Leases& leases() const { return leases_; }
  Users& users() { return users_; }
  const Users& users() const { return users_; }
  DowngradeJob& downgrade() { return downgrade_; }
  const DowngradeJob& downgrade() const { return downgrade_; }
  Standby& standby() { return standby_; }
  const Standby& standby() const { return standby_; }

 private:
  void on_row(const sqlite::RowView& row) override;
  void on_last_row_seen() override;
  void on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) override;
  void on_some_changes(const std::vector<mvcc::KeyChange>& changes) override { leases_.on_some_changes(changes); }
  void on_many_changes(mvcc::Revision revision) override;
  base::Status adopt() override;

  mvcc::Store store_;
  Compactor compactor_;
  DowngradeJob downgrade_;
  Standby standby_{backend()};
  Leases leases_;
  Users users_;
  mvcc::ChangeListener* change_listener_ = nullptr;
  mvcc::Loader loader_;  // while opening, and so below: what the job has made of the rows
  std::optional<base::Result<mvcc::Loaded>> loaded_;
  base::Status leases_loaded_;
  mvcc::Revision replaced_revision_;
};

}  // namespace etcd
