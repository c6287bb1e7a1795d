#include "core/service/state/invariants.h"

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/assert.h"
#include "core/service/state/deadlines.h"

namespace service::inline lockstep_internal {

namespace {

void check_work(const State& state) {
  const Schema& schema = state.schema();
  const TableKeys& tables = state.tables();
  std::map<std::string, std::set<std::string>> scheduled;  // the keys, by table
  for (const Deadline& work : all_deadlines(schema, tables)) {
    const bool is_first = scheduled[work.table].insert(work.key).second;
    ASSERT(is_first);
    if (work.owner == WorkOwner::hook || state.is_dropped(work.table)) continue;
    const std::optional<TableId> table = tables.find(work.table);
    ASSERT(table.has_value());
    ASSERT(tables.contains(*table, work.key));
  }

  for (TableId table = 0; table < tables.table_count(); ++table) {
    const std::string& name = tables.name(table);
    const bool has_timers = schema.has_handler(WorkKind::timer, name) || table == schema.session_timeouts() || table == schema.key_timer();
    if (has_timers && !state.is_dropped(name)) ASSERT(scheduled[name].size() == tables.size(table));
  }
}

}  // namespace

void check_invariants(const State& state, Store& store) {
  const Schema& schema = state.schema();
  const Tables& tables = store.tables();
  ASSERT(schema.definition().run.rows == nullptr);
  ASSERT(store.scratch().changes().empty());
  ASSERT(!store.pending().is_empty() || store.pending().rows().changes().empty());
  store.pending().rows().check_invariants();
  tables.check_invariants();
  check_work(state);
  ASSERT(tables.size(schema.sessions()) == tables.size(schema.session_timeouts()));
  ASSERT(tables.size(schema.keys()) == store.key_index().size());
  ASSERT(tables.size(schema.keys()) == 0 || tables.size(schema.key_timer()) == 1);
  ASSERT(tables.size(schema.stored_schema()) <= 1);
  for (const std::string& name : state.header().begun_tasks.value_or(std::set<std::string>())) {
    ASSERT(tables.size(*tables.find(name)) > 0 || tables.size(schema.failed()) > 0);
  }
  ASSERT(state.header().level == (state.earlier() == nullptr ? node::to_number(store.members().level()) : 0));
}

}  // namespace service
