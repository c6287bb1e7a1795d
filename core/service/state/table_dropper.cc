#include "core/service/state/table_dropper.h"

#include <optional>

#include "core/base/hash.h"
#include "core/service/state/deadlines.h"
#include "core/service/state/drops.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

using lockstep::detail::Seek;

TableDropper::TableDropper(Store& store, const Schema& schema, std::string_view table, const ChangeObserver& on_change)
    : store_(store),
      on_change_(on_change),
      table_(store.tables().find_or_add(table)),
      has_deadlines_(store.stored_schema() != nullptr && has_deadlines(*store.stored_schema(), table)),
      deadlines_left_(has_deadlines_ ? store.tables().size(table_) : 0),
      schedules_{schema.deadlines(), schema.parked()} {}

bool TableDropper::advance(io::Budget& budget) {
  io::Slice slice(budget);
  while (kill_next_deadline()) {
    if (!slice.take(io::Work::row_added)) return false;
  }
  // Reads between the slices may cache rows again, so this comes last.
  while (store_.tables().evict_some_of(table_)) {
    if (!slice.take(io::Work::row_copied)) return false;
  }
  finish();
  return true;
}

// Looks at one deadline. Returns false if none of the table's is left.
bool TableDropper::kill_next_deadline() {
  if (deadlines_left_ == 0 || schedule_ == schedules_.size()) return false;
  Tables& tables = store_.tables();
  const TableId schedule = schedules_[schedule_];
  const std::optional<std::string> key = tables.seek(schedule, last_key_, Seek::after);
  last_key_ = key.value_or("");
  if (!key) {
    ++schedule_;
  } else if (scheduled_table({tables.name(schedule), *key, {}}) == tables.name(table_)) {
    tables.kill(schedule, *key);
    --deadlines_left_;
    if (on_change_) on_change_(tables.name(schedule), *key, std::nullopt);
  }
  return true;
}

void TableDropper::finish() {
  Tables& tables = store_.tables();
  const std::string& name = tables.name(table_);
  // Only simulations and rehearsals have an observer.
  for (auto key = on_change_ ? tables.seek(table_, {}, Seek::at_or_after) : std::nullopt; key; key = tables.seek(table_, *key, Seek::after))
    on_change_(name, *key, std::nullopt);

  // The size shows a member that has lost or gained a key.
  store_.header().changes = base::mix64(store_.header().changes, base::hash64(name, tables.size(table_)));
  tables.drop(table_, has_deadlines_);
  store_.write_header();
}

}  // namespace service
