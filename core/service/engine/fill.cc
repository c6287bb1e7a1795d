#include "core/service/engine/fill.h"

#include "lockstep/shape.h"
#include "lockstep/text.h"

namespace lockstep::detail {

TableId add_fill_tables(Definition& definition, const std::string& name, const std::function<void(Write& at)>& step) {
  const TableId state = definition.tables.size();
  definition.tables.push_back({.name = "$" + name + ".state",
                               .key_text = string_text,
                               .value_text = string_text,
                               .is_internal = true,
                               .key_shape = shape_of<std::string>,
                               .value_shape = shape_of<std::string>});
  const auto run_step = [step](Write& at, std::string_view /*key*/) { step(at); };
  definition.tables.push_back({.name = "$" + name + ".fill", .on_timer = run_step, .has_tasks = true, .is_internal = true});
  return state;
}

std::optional<TableId> find_declared_table(const Definition& definition, const void* object) {
  for (TableId table = 0; table < definition.tables.size(); ++table) {
    if (definition.tables[table].object == object) return table;
  }
  return std::nullopt;
}

void continue_fill(Rows& rows, TableId state, std::string_view progress) {
  rows.put(state, kFillProgressRow, progress);
  rows.set_timer(state + 1, {}, rows.at->now);
}

void complete_fill(Rows& rows, TableId state, const std::string& name, std::string_view result) {
  rows.erase(state, kFillProgressRow);
  rows.put(state, kFillCompleteRow, result);
  rows.at->effects->notified.push_back(completion_of(name));
}

}  // namespace lockstep::detail
