// core/node/state/store.h: one generation of a member's store, with the members and alarms that its rows describe.
//
// An application derives its store from this. A Raft snapshot brings another generation, which opens beside the old one and replaces it.
#pragma once

#include <memory>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/node/state/alarms.h"
#include "core/node/state/members.h"
#include "io/completion.h"
#include "io/world.h"
#include "storage/sqlite/backend.h"

namespace node::inline lockstep_internal {

class Store : private io::Completion, protected sqlite::RowVisitor {
 public:
  // All references outlive it.
  Store(const io::World& world, const sqlite::BackendOptions& options, io::WorkQueue& queue) : backend_(world, options, queue) {}
  virtual ~Store() = default;

  // Call it once, first. After an error in the rows the files are open, and close() is due.
  void open(const base::StoreMark& mark, base::LogIndex first_kept, sqlite::BackendListener& listener, io::Completion& done);
  // The files are open, or the next completion of open() will report that.
  bool is_open() const { return is_open_; }
  base::StoreGeneration generation() const { return generation_; }
  // May be called at any time after open(); a pending open() completes first. Reads still see the rows.
  virtual void close(io::Completion& done) { backend_.close(done); }

  // This store came with a snapshot, and replaces `old`. An error rejects the snapshot.
  virtual base::Status take_over(Store& /*old*/) { return {}; }
  // Moves out the in-memory data, which a worker then frees. The store is destroyed next.
  virtual std::shared_ptr<void> retire() = 0;

  sqlite::Backend& backend() { return backend_; }
  const sqlite::Backend& backend() const { return backend_; }
  Members& members() { return members_; }
  const Members& members() const { return members_; }
  Alarms& alarms() { return alarms_; }
  const Alarms& alarms() const { return alarms_; }

 protected:
  // An override passes on the rows of the buckets `members` and `alarm`.
  void on_row(const sqlite::RowView& row) override;
  // Called on the loop after the last row. Reports invalid rows. An override calls this too.
  virtual base::Status adopt();

 private:
  void complete(base::Status status) override;  // opening the backend has ended

  sqlite::Backend backend_;
  Members members_{backend_};
  Alarms alarms_{backend_};
  base::StoreGeneration generation_;
  io::Completion* opening_ = nullptr;
  bool is_open_ = false;
};

}  // namespace node
