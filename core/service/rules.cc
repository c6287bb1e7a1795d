#include "core/service/rules.h"

#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/service/command.h"

namespace service::inline lockstep_internal {

using node::Level;

Rules Rules::at(Level level) {
  return {.has_canonical_bytes = level >= Level::canonical_bytes,
          .has_outboxes = level >= Level::outboxes,
          .skips_crashes = level >= Level::crashes,
          .keeps_several_rows = level >= Level::superseded_rows,
          .has_precise_limits = level >= Level::precise_limits,
          .keeps_work = level >= Level::kept_work,
          .stores_schema = level >= Level::stored_schema,
          .has_idempotency_keys = level >= Level::idempotency_keys,
          .parks_failed_work = level >= Level::parked_work,
          .fills_whole_indexes = level >= Level::parked_work,
          .hides_exceptions = level >= Level::parked_work,
          .expires_commands = level >= Level::parked_work,
          .stores_level = level >= Level::parked_work,
          .awaits_tasks = level >= Level::schema_history,
          .has_schema_history = level >= Level::schema_history,
          .compares_any_fields = level >= Level::schema_history,
          .checks_kept_rows = level >= Level::schema_history};
}

// The releases that have services support the levels up to 10, 15 and 19. So any release that knows the table can run at the result.
Level lowest_level_with(std::string_view table) {
  for (const std::string_view name : {"$schema", "$keys", "$parked", "$failed", "$lost"}) {
    if (table == name) return Level::idempotency_keys;
  }
  return table == "$skipped" || table == "$crashes" ? Level::superseded_rows : Level::planned_restarts;
}

Level level_of_command(std::uint8_t kind) {
  if (CommandKind{kind} >= CommandKind::ignore_tasks) return Level::schema_history;
  if (CommandKind{kind} >= CommandKind::confirm_error) return Level::parked_work;
  if (kind == kCallWithKey) return Level::idempotency_keys;
  if (CommandKind{kind} >= CommandKind::erase_dropped) return Level::stored_schema;
  if (CommandKind{kind} >= CommandKind::retry_work) return Level::kept_work;
  if (is_about_crash(CommandKind{kind})) return Level::crashes;
  if (CommandKind{kind} == CommandKind::outbox_result) return Level::outboxes;
  return kind == node::kAlarmCommand ? Level::alarms : Level::first;
}

}  // namespace service
