#include "core/node/state/store.h"

#include <utility>

#include "core/base/assert.h"

namespace node::inline lockstep_internal {

void Store::open(const base::StoreMark& mark, base::LogIndex first_kept, sqlite::BackendListener& listener, io::Completion& done) {
  ASSERT(opening_ == nullptr);
  ASSERT(!is_open_);
  generation_ = mark.generation;
  opening_ = &done;
  backend_.open(mark, first_kept, *this, listener, *this);
}

void Store::complete(base::Status status) {
  ASSERT(opening_ != nullptr);
  is_open_ = status.has_value();
  if (status) status = adopt();
  std::exchange(opening_, nullptr)->complete(std::move(status));
}

void Store::on_row(const sqlite::RowView& row) { row.bucket == sqlite::Bucket::alarm ? alarms_.on_row(row) : members_.on_row(row); }

base::Status Store::adopt() {
  members_.allow_formats();
  if (base::Status alarms = alarms_.loaded(); !alarms) return alarms;
  return members_.loaded();
}

}  // namespace node
