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
          .has_idempotency_keys = level >= Level::idempotency_keys};
}

Level level_of_command(std::uint8_t kind) {
  if (kind == kCallWithKey) return Level::idempotency_keys;
  if (CommandKind{kind} >= CommandKind::erase_dropped) return Level::stored_schema;
  if (CommandKind{kind} >= CommandKind::retry_work) return Level::kept_work;
  if (is_about_crash(CommandKind{kind})) return Level::crashes;
  if (CommandKind{kind} == CommandKind::outbox_result) return Level::outboxes;
  return kind == node::kAlarmCommand ? Level::alarms : Level::first;
}

}  // namespace service
