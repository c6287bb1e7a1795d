#include "core/service/leader/schema_monitor.h"

#include <algorithm>
#include <cstdint>

#include "core/node/parse.h"
#include "core/service/leader/versions.h"

namespace service::inline lockstep_internal {

lockstep::SchemaReport schema_report(const CallContext& context) {
  const Machine& machine = context.machine;
  lockstep::SchemaReport report;
  report.set_cluster_id(machine.cluster().value());
  report.set_member_id(machine.member().value());
  report.set_version(machine.header().version);
  // The leader waits for a member that seems to have another schema.
  if (machine.has_accepted_build()) report.set_schema_hash(holds_version(context) ? ~machine.declared_hash() : machine.declared_hash());
  if (!context.awaits_finalization()) report.set_allowed_level(node::to_number(context.config.understood_level));
  if (machine.versions().too_old_version() != 0) report.set_needed_version(machine.declared_schema().oldest_version);
  return report;
}

bool SchemaMonitor::is_reached() const {
  const Machine& machine = context_.machine;
  if (!machine.is_founded() || !machine.state().follows_schema() || has_own_schema(machine)) return true;
  return holds_version(context_) && !schema_with_own_fields(machine);
}

std::optional<std::string> SchemaMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  const Machine& machine = context_.machine;
  std::uint32_t allowed_level = schema_report(context_).allowed_level();
  bool is_held = holds_version(context_);
  for (const std::optional<std::string>& answer : answers) {
    lockstep::SchemaReport report;
    if (!answer || !node::parse(report, *answer)) return std::nullopt;
    if (report.schema_hash() == ~machine.declared_hash()) is_held = true;
    else if (report.schema_hash() != machine.declared_hash()) return std::nullopt;
    allowed_level = std::min(allowed_level, report.allowed_level());
  }
  // The feature level rises first, so that the version's hooks and fills run by the newest rules.
  if (allowed_level > node::to_number(machine.members().level())) return std::nullopt;

  std::optional<StoredSchema> schema = is_held ? std::nullopt : next_schema(machine);
  // KeptIndexMonitor reports an error of the disk.
  if (schema && (context_.replica.is_installing() || !context_.machine.kept_indexes().advance().value_or(false))) schema.reset();
  if (!schema || drop_obstacle(machine, *schema)) schema = schema_with_own_fields(machine);
  if (!schema) return std::nullopt;
  version_before_ = machine.header().version;
  return schema_command(machine, *schema);
}

void SchemaMonitor::on_agreed() {
  if (context_.machine.header().version > version_before_) log_version(context_);
  if (has_own_schema(context_.machine)) world_.observer.log(io::Level::info, "stored the schema that all members declare");
}

}  // namespace service
