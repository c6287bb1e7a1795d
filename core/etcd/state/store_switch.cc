#include "core/etcd/state/store_switch.h"

#include <memory>
#include <utility>

namespace etcd {

namespace {

// The in-memory data of a replaced store, with an allocation per key and lease.
struct RetiredStore {
  // Moves that data out of the store, which may only be destroyed afterwards.
  explicit RetiredStore(OpenStore& store) : keys(std::move(store.store())), leases(std::move(store.leases())) {}
  mvcc::Store keys;
  Leases leases;
};

}  // namespace

void StoreSwitch::open(const base::StoreMark& mark, base::LogIndex first_kept, io::Completion& done) {
  ASSERT(open_ == nullptr);
  open_ = listener_.make_store();
  open_->open(mark, first_kept, backend_listener_, done);
}

void StoreSwitch::close(io::Completion& done) {
  ASSERT(closed_ == nullptr);
  closed_ = &done;
  installed_ = nullptr;
  open_part_count_ = 2;
  receiver_.close(part_closed_);
  if (off_loop_.is_busy()) {
    ++open_part_count_;
    off_loop_.wait(part_closed_);
  }
  switch (change_) {
    case Change::none: return current().close(part_closed_);
    case Change::closing_old: return;  // on_old_at_rest() continues
    case Change::opening_new: return next_->close(part_closed_);
  }
}

void StoreSwitch::on_part_closed(const base::Status& /*status*/) {
  ASSERT(open_part_count_ > 0);
  if (--open_part_count_ == 0) closed_->complete({});
}

sqlite::Receiver::Attempt* StoreSwitch::receive(const base::StoreMark& mark) {
  ASSERT(mark.generation != current().generation());
  return is_switching() || closed_ != nullptr ? nullptr : &receiver_.begin(mark);
}

void StoreSwitch::install(const base::StoreMark& mark, io::Completion& done) {
  ASSERT(change_ == Change::none);
  ASSERT(closed_ == nullptr);
  ASSERT(mark.generation != current().generation());
  change_ = Change::closing_old;
  installing_ = mark;
  installed_ = &done;
  current().close(old_at_rest_);
}

void StoreSwitch::on_old_at_rest(const base::Status& status) {
  ASSERT(change_ == Change::closing_old);
  if (closed_ != nullptr) return on_part_closed(status);
  change_ = Change::opening_new;
  next_ = listener_.make_store();
  next_->open(installing_, installing_.applied.next(), backend_listener_, new_open_);
}

void StoreSwitch::on_new_open(const base::Status& status) {
  ASSERT(change_ == Change::opening_new);
  if (closed_ != nullptr) return;  // close() has been called
  const mvcc::Revision old_current = open_->store().current();
  base::Status installed = status ? check_successor() : status;
  if (!installed) return std::exchange(installed_, nullptr)->complete(std::move(installed));
  next_->compactor().take_over(open_->compactor());
  next_->store().counts = open_->store().counts;
  off_loop_.free(std::make_shared<RetiredStore>(*open_));
  open_ = std::move(next_);
  change_ = Change::none;
  listener_.on_store_replaced(old_current);
  std::exchange(installed_, nullptr)->complete({});
}

// Rejects a snapshot that is possible only if some member's history has diverged.
base::Status StoreSwitch::check_successor() const {
  if (next_->backend().applied() != installing_.applied) {
    return base::fail(base::Code::damaged, "the received snapshot is at log index " + base::to_text(next_->backend().applied()) +
                                               " instead of " + base::to_text(installing_.applied));
  }
  const bool goes_back = next_->store().current() < open_->store().current() || next_->store().compacted() < open_->store().compacted();
  if (!goes_back) return {};
  return base::fail(base::Code::damaged, "the received snapshot has a later log index than the local store, but an earlier revision");
}

}  // namespace etcd
