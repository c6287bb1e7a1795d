#include "lockstep/table.h"

#include <cstdio>
#include <cstdlib>
#include <stdexcept>

#include "core/base/format.h"
#include "lockstep/migration.h"

namespace lockstep::detail {

namespace {

// The loop's thread may be running a handler meanwhile, so another thread must not even look at RunState::rows.
thread_local bool is_outside_handlers = false;

}  // namespace

OutsideHandlers::OutsideHandlers() { is_outside_handlers = true; }
OutsideHandlers::~OutsideHandlers() { is_outside_handlers = false; }

Rows& running_rows(const Definition& definition, const char* kind, const std::string& name) {
  if (is_outside_handlers) {
    throw std::logic_error("only handlers may use the " + std::string(kind) + " \"" + name + "\", and this function is not one");
  }
  if (definition.run.rows != nullptr) return *definition.run.rows;
  base::println(stderr, "{} uses its {} \"{}\" outside a handler, such as in its constructor; only handlers and gauges may use {}s",
                definition.name, kind, name, kind);
  std::_Exit(2);
}

RawTable::RawTable(Service* service, TableDefinition definition) : definition_(definition_of(*service)), id_(definition_.tables.size()) {
  definition.object = this;
  definition_.tables.push_back(std::move(definition));
  mark_dropped_tables(definition_);
}

Rows& RawTable::rows() const {
  const TableDefinition& table = definition_.tables[id_];
  Rows& all = running_rows(definition_, "table", table.name);
  if (!table.migrations.empty() && !require_copied(definition_, id_) && definition_.reads_may_throw) leave_handler();
  if (table.dropped_since == kNoVersion || all.at->version < table.dropped_since) return all;

  definition_.run.used_after_drop.insert(id_);
  all.interrupt(Error{Code::internal, "lockstep: \"" + table.name + "\" is dropped since version " + std::to_string(table.dropped_since) +
                                          "; test `at.version` before using it"});
  if (definition_.reads_may_throw) leave_handler();
  return all;
}

std::optional<std::string_view> RawTable::get_row(std::string_view key) const {
  Rows& all = rows();
  return definition_.tables[id_].migrations.empty() ? read_row(all, id_, key) : read_migrated_row(definition_, id_, key);
}

// A destructor may write, so a row that is not in memory must not leave the handler from here. Its next read does that.
void RawTable::follow_change(Rows& all, std::string_view key, std::optional<std::string_view> value) const {
  try {
    if (!definition_.tables[id_].migrations.empty()) follow_in_migrations(definition_, id_, key, value);
    update_indexes(definition_, id_, key, value);
  } catch (...) {
    if (!all.is_abandoned) throw;
  }
}

void RawTable::put_row(std::string_view key, std::string_view value) {
  Rows& all = rows();
  follow_change(all, key, value);
  all.put(id_, key, value);
  if (all.is_too_large) leave_handler();
}

bool RawTable::erase_row(std::string_view key) {
  Rows& all = rows();
  follow_change(all, key, std::nullopt);
  return all.erase(id_, key);
}

bool RawTable::set_timer(std::string_view key, std::optional<Time> deadline) {
  Rows& all = rows();
  const bool was_set = all.set_timer(id_, key, deadline);
  if (deadline && all.is_too_large) leave_handler();
  return was_set;
}

void RawTable::on_undecodable() const {
  rows().on_undecodable(id_);
  if (definition_.reads_may_throw) leave_handler();
}

}  // namespace lockstep::detail
