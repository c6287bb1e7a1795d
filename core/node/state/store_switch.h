// core/node/state/store_switch.h: owns a member's store, and replaces it when a Raft snapshot is installed.
//
//   open -> closing the old store (waits for its running job) -> opening the new one -> open
//
// The old store serves reads until the new one is open. The two stores share only the worker queue, and anything that the old one still
// writes is discarded with it.
#pragma once

#include <cstdint>
#include <memory>

#include "core/base/assert.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/node/state/off_loop.h"
#include "core/node/state/store.h"
#include "io/completion.h"
#include "io/world.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/receiver.h"

namespace node::inline lockstep_internal {

class StoreSwitchListener {
 public:
  // Creates a store that is not open yet, and that notifies the state machine's followers of changes.
  virtual std::unique_ptr<Store> make_store() = 0;
  // current() is the new store.
  virtual void on_store_replaced() = 0;

 protected:
  ~StoreSwitchListener() = default;
};

class StoreSwitch {
 public:
  // All references outlive it.
  StoreSwitch(const io::World& world, const sqlite::BackendOptions& options, sqlite::BackendListener& backend_listener,
              StoreSwitchListener& listener)
      : observer_(world.observer),
        receiver_(world, options),
        off_loop_(world.workers),
        backend_listener_(backend_listener),
        listener_(listener) {}

  // Call it once, before any other method.
  void open(const base::StoreMark& mark, base::LogIndex first_kept, io::Completion& done);
  // The store's files are open, and close() is due before this is destroyed.
  bool is_open() const { return open_ != nullptr && open_->is_open(); }
  // Completes `done` when the files are closed. A pending install() never completes. Requires: is_open().
  void close(io::Completion& done);

  // Requires: open() was called.
  Store& current() {
    ASSERT(open_ != nullptr);
    return *open_;
  }
  const Store& current() const {
    ASSERT(open_ != nullptr);
    return *open_;
  }
  // Calls `visit(store)` for the store and for the one that is about to take its place.
  template <typename Visit>
  void visit(const Visit& visit) {
    if (open_ != nullptr) visit(*open_);
    if (next_ != nullptr) visit(*next_);
  }

  // close() waits for its tasks.
  OffLoop& off_loop() { return off_loop_; }

  // The store is being replaced, and no longer changes.
  bool is_switching() const { return change_ != Change::none; }
  // Returns the receiver that builds a store from a snapshot's chunks, or null if no snapshot can be received now.
  sqlite::Receiver::Attempt* receive(const base::StoreMark& mark);
  // Replaces the current store with the received one. Requires: !is_switching().
  void install(const base::StoreMark& mark, io::Completion& done);

 private:
  // One step of replacing or closing the store.
  template <void (StoreSwitch::*kHandler)(const base::Status&)>
  class Step final : public io::Completion {
   public:
    explicit Step(StoreSwitch& owner) : owner_(owner) {}
    void complete(base::Status status) override { (owner_.*kHandler)(status); }

   private:
    StoreSwitch& owner_;
  };

  void on_old_at_rest(const base::Status& status);
  void on_new_open(const base::Status& status);
  base::Status take_over();
  void on_part_closed(const base::Status& status);

  io::Observer& observer_;
  sqlite::Receiver receiver_;
  OffLoop off_loop_;
  sqlite::BackendListener& backend_listener_;
  StoreSwitchListener& listener_;
  std::unique_ptr<Store> open_;

  enum class Change : std::uint8_t { none, closing_old, opening_new };
  Change change_ = Change::none;
  std::unique_ptr<Store> next_;  // opening_new: it takes the place of open_, which changes no more
  base::StoreMark installing_;
  io::Completion* installed_ = nullptr;
  Step<&StoreSwitch::on_old_at_rest> old_at_rest_{*this};
  Step<&StoreSwitch::on_new_open> new_open_{*this};

  io::Completion* closed_ = nullptr;  // from close() on
  int open_part_count_ = 0;           // while closing
  Step<&StoreSwitch::on_part_closed> part_closed_{*this};
};

}  // namespace node
