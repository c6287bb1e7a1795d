#include "core/node/state/store_switch.h"

#include <memory>
#include <utility>

#include "core/base/mark.h"

namespace node::inline lockstep_internal {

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
  if (is_switching()) observer_.reached(base::Mark::store_closed_during_install);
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
  current().backend().withhold_batches(true);  // the snapshot replaces them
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
  base::Status installed = status ? take_over() : status;
  if (!installed) return std::exchange(installed_, nullptr)->complete(std::move(installed));
  off_loop_.free(open_->retire());
  open_ = std::move(next_);
  change_ = Change::none;
  listener_.on_store_replaced();
  std::exchange(installed_, nullptr)->complete({});
}

base::Status StoreSwitch::take_over() {
  if (next_->backend().applied() != installing_.applied) {
    return base::fail(base::Code::damaged, "the received snapshot is at log index " + base::to_text(next_->backend().applied()) +
                                               " instead of " + base::to_text(installing_.applied));
  }
  return next_->take_over(*open_);
}

}  // namespace node
