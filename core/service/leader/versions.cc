#include "core/service/leader/versions.h"

#include <algorithm>
#include <vector>

namespace service::inline lockstep_internal {

namespace {

std::vector<NamedHook> hooks_up_to(const lockstep::detail::Definition& definition, std::uint32_t version) {
  std::vector<NamedHook> hooks;
  for (const lockstep::detail::Hook* const hook : hooks_in_order(definition)) {
    if (hook->version <= version) hooks.push_back({hook->version, hook->name});
  }
  return hooks;
}

bool must_wait(const Machine& machine) {
  const WorkTables work = machine.work_tables();
  return machine.is_version_frozen() || !work.incomplete_indexes().empty() || work.first_pending_hook();
}

std::optional<std::uint32_t> next_version(const Machine& machine, std::uint32_t target) {
  if (must_wait(machine)) return std::nullopt;
  for (const lockstep::detail::Hook& hook : machine.schema().definition().hooks) {
    if (hook.version > machine.header().version) target = std::min(target, hook.version);
  }
  return target;
}

bool has_crashed(const Machine& machine, std::string_view handler) { return !machine.crash_tables().crashes_of(handler).crashes.empty(); }

// A new cluster runs all hooks before any call. A restored one serves as soon as its upgrade must wait, as a running cluster does.
bool may_serve(const CallContext& context, bool has_target) {
  const Machine& machine = context.machine;
  if (has_target && !machine.work_tables().first_pending_hook()) return true;
  if (context.is_restored) return must_wait(machine);

  // No command below feature level 17 resumes a fill that has crashed.
  const auto has_no_task = [&machine](const lockstep::detail::IndexDefinition* index) { return machine.tables().size(index->fill) == 0; };
  return !machine.keeps_work() && std::ranges::any_of(machine.work_tables().incomplete_indexes(), has_no_task);
}

}  // namespace

node::AgreedLevel service_version(const CallContext& context, std::string_view path) {
  const lockstep::detail::Definition& definition = context.machine.schema().definition();
  const auto current = [&context] { return static_cast<std::uint32_t>(context.machine.header().version); };
  const auto raise_command = [&definition](std::uint32_t version) {
    return encode({CommandKind::set_version, 0, version, definition.name, encode_hooks(hooks_up_to(definition, version))});
  };
  const auto log_raised = [&context, current] {
    context.world.observer.log(io::Level::info, "set the service's version: earlier builds cannot run in this cluster",
                               {{"version", std::int64_t{current()}}});
  };
  const auto step = [&context](std::uint32_t target) { return next_version(context.machine, target); };
  const auto is_usable = [&context](bool has_target) { return may_serve(context, has_target); };
  return {path, definition.version, current, raise_command, log_raised, step, is_usable};
}

std::optional<std::string> next_upgrade_command(const Machine& machine) {
  if (!machine.keeps_work() || machine.alarms().is_active(etcdserverpb::CORRUPT)) return std::nullopt;

  const std::vector<const lockstep::detail::IndexDefinition*> incomplete = machine.work_tables().incomplete_indexes();
  for (const lockstep::detail::IndexDefinition* const index : incomplete) {
    const std::string& task = machine.tables().name(index->fill);
    if (machine.tables().size(index->fill) == 0 && !has_crashed(machine, task)) return encode({CommandKind::resume_fill, 0, 0, task});
  }

  const std::optional<FailedWork> hook = machine.work_tables().first_pending_hook();
  if (!hook || has_crashed(machine, hook->handler) || find_hook(machine.schema().definition(), hook->handler) == nullptr)
    return std::nullopt;
  if (hook->cause == FailureCause::wait && !incomplete.empty()) return std::nullopt;
  return encode({CommandKind::retry_work, 0, hook->id, hook->handler});
}

}  // namespace service
