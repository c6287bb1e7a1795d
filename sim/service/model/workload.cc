#include "sim/service/model/workload.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "core/service/evolution/comparison.h"
#include "core/service/validation.h"
#include "sim/probes.h"
#include "sim/service/model/call.h"
#include "sim/service/model/steady_authenticator.h"

namespace sim::service::inline lockstep_internal {

namespace {

using ServiceAuthenticator = std::optional<lockstep::Result<lockstep::Authenticator>>;

ServiceAuthenticator simulated_authenticator(const lockstep::ServiceFactory& make_service) {
  ServiceAuthenticator given = lockstep::detail::definition_of(*make_service()).authenticator;
  if (!given || !*given || !**given) return given;
  return lockstep::Authenticator([own = steady_authenticator(make_service)](const lockstep::Metadata& metadata) {
    return metadata.get(kActionHeader) ? own(metadata) : lockstep::Result<std::string>(std::string(kAdministrator));
  });
}

std::unique_ptr<lockstep::Service> isolated(std::unique_ptr<lockstep::Service> service, const ServiceAuthenticator& authenticator) {
  Definition& definition = lockstep::detail::definition_of(*service);
  for (lockstep::detail::OutboxDefinition& outbox : definition.outboxes) {
    outbox.deliver = [](std::string_view /*request*/, const lockstep::Delivery& /*delivery*/) -> lockstep::Result<std::string> {
      return lockstep::Error{lockstep::Code::unavailable, "this simulated cluster has no outside system"};
    };
  }
  definition.authenticator = authenticator;
  return service;
}

// These return what is wrong, or an empty string.
std::string check_actions(const Workload& workload) {
  std::set<std::string> names;
  for (const lockstep::detail::Action& action : workload.actions) {
    const auto is_allowed = [](char c) { return c > ' ' && c <= '~'; };
    if (action.name.empty() || !std::all_of(action.name.begin(), action.name.end(), is_allowed)) {
      return "the action \"" + action.name + "\" needs a name of one ASCII word, such as \"take-job\"";
    }
    // In a trace, these begin the faults of a client's process and the simulator's own calls.
    if (action.name.starts_with('!') || action.name.starts_with('$')) {
      return "the name of the action \"" + action.name + "\" must not begin with `!` or `$`";
    }
    if (!names.insert(action.name).second) return "two actions are named \"" + action.name + "\"";
    if (!action.body) return "the action \"" + action.name + "\" has no function";
  }
  const auto has_weight = [](const lockstep::detail::Action& action) { return action.weight > 0; };
  if (std::any_of(workload.actions.begin(), workload.actions.end(), has_weight)) return {};
  return "the simulation has no action with a weight above zero; add one with Simulation::action()";
}

std::string check_outside(const Workload& workload) {
  const Definition& definition = workload.definition();
  if (definition.authenticator && (!*definition.authenticator || !**definition.authenticator)) {
    return "the service's authenticator does not work in the simulation" +
           (*definition.authenticator ? "" : " (" + definition.authenticator->error().message + ")") + "; pass it one for tests";
  }
  for (const lockstep::detail::OutboxDefinition& outbox : definition.outboxes) {
    const std::string& name = definition.tables[outbox.table].name;
    const auto is_its_fake = [&name](const lockstep::detail::Fake& fake) { return fake.outbox == name; };
    if (std::count_if(workload.fakes.begin(), workload.fakes.end(), is_its_fake) == 1) continue;
    return "the outbox \"" + name + "\" needs exactly one fake of its outside system; add it with Simulation::fake()";
  }
  return {};
}

std::string check_other(const Definition& own, lockstep::Service& service, const std::string& what) {
  if (const base::Status valid = ::service::validate(service); !valid) return what + ": " + valid.error().detail;
  const Definition& other = lockstep::detail::definition_of(service);
  if (other.name != own.name) return what + " implements " + other.name + ", but the service is " + own.name;
  for (const lockstep::detail::Method& method : other.methods) {
    const lockstep::detail::Method* const same = find_method(own, method.name);
    if (same == nullptr && method.until <= own.oldest_version) continue;
    if (same == nullptr) return what + " has the method " + method.name + ", which the service lacks";
    if ((same->cursor != nullptr) != (method.cursor != nullptr)) {
      return what + " must implement " + method.name + " as a " + (same->cursor ? "cursor" : "live query") + ", like the service";
    }
    if (same->is_write != method.is_write) {
      return what + " must implement " + method.name + " as a " + (same->is_write ? "write" : "read") + ", like the service";
    }
  }
  for (const lockstep::detail::TableDefinition& table : other.tables) {
    const lockstep::detail::TableDefinition* const same = find_table(own, table.name);
    if (same == nullptr && (table.dropped_since <= own.oldest_version || (table.is_internal && own.oldest_version > 1))) continue;
    if (table.on_timer && (same == nullptr || !same->on_timer)) {
      return what + " has the timers \"" + table.name + "\", but the service has no timers of that name; use the service's name";
    }
    if (!table.on_timer && same != nullptr && same->on_timer)
      return what + " must declare \"" + table.name + "\" as Timers, like the service";
  }
  return {};
}

std::string check_previous(const Definition& own, lockstep::Service& service, bool has_fixes = false) {
  const Definition& previous = lockstep::detail::definition_of(service);
  if (previous.version > own.version || (previous.version == own.version && !has_fixes)) {
    return "the previous release needs a lower version than the service's " + std::to_string(own.version) +
           ", or the same one and a handler that is fixed()";
  }
  for (const lockstep::detail::Method& method : own.methods) {
    if (method.since > previous.version || find_method(previous, method.name) != nullptr) continue;
    return "the previous release lacks the method " + method.name + ", so the service must declare it with .since(" +
           std::to_string(own.version) + ")";
  }
  for (const lockstep::detail::Hook& hook : own.hooks) {
    if (hook.version > previous.version || find_hook(previous, hook.name) != nullptr) continue;
    return "the previous release lacks `" + hook.name + "`, which would never run in its clusters; use version " +
           std::to_string(own.version);
  }
  for (const lockstep::detail::Hook& hook : previous.hooks) {
    const bool is_retired = own.oldest_version > 1 && hook.version <= own.oldest_version;
    if (!is_retired && find_hook(own, hook.name) == nullptr) return "the service must keep `" + hook.name + "` of the previous release";
  }
  return check_other(own, service, "the previous release");
}

std::string check_fixes(const Workload& workload) {
  for (const std::string& name : workload.fixed_handlers) {
    if (!workload.make_previous) return "fixed() needs the previous release; name that with upgrade_from()";
    const lockstep::detail::TableDefinition* const table = find_table(workload.definition(), name);
    const bool is_work =
        table != nullptr && !table->is_internal && (table->on_timer || find_outbox(workload.definition(), name) != nullptr);
    if (!is_work && find_method(workload.definition(), name) == nullptr)
      return "fixed() names \"" + name + "\", which is neither a method nor a table of timers, tasks or outbox requests";
  }
  return {};
}

std::string check_schemas(const lockstep::detail::Workload& given) {
  const std::vector<::service::BreakingChange> changes =
      breaking_changes(::service::declared_schema(::service::Schema(given.make_previous())),
                       ::service::declared_schema(::service::Schema(given.make_service())));
  return changes.empty() ? ""
                         : "members would refuse this build after the previous release: " + changes[0].change + "; " + changes[0].remedy;
}

// The reference runs the whole log with the new release. So the previous one founds its clusters without what oldest_version() has retired.
std::unique_ptr<lockstep::Service> without_retired(std::unique_ptr<lockstep::Service> service, const Definition& own) {
  Definition& previous = lockstep::detail::definition_of(*service);
  if (own.oldest_version == 1 || previous.version < own.oldest_version) return service;
  previous.oldest_version = std::max(previous.oldest_version, own.oldest_version);
  std::erase_if(previous.hooks,
                [&own](const auto& hook) { return hook.version <= own.oldest_version && find_hook(own, hook.name) == nullptr; });
  for (lockstep::detail::MigrationDefinition& migration : previous.migrations) {
    const bool is_deleted = std::ranges::count(own.migrations, migration.name, &lockstep::detail::MigrationDefinition::name) == 0;
    if (is_deleted) migration.since = migration.until = 0;  // so it has ended in every version
  }
  return service;
}

}  // namespace

Workload::Workload(const lockstep::detail::Workload& given) : lockstep::detail::Workload(given) {
  // Exemption::one_authenticator
  const ServiceAuthenticator authenticator = simulated_authenticator(given.make_service);
  for (lockstep::ServiceFactory* const factory : {&make_service, &make_previous}) {
    if (*factory) *factory = [own = *factory, authenticator] { return isolated(own(), authenticator); };
  }
  service_ = make_service();
  for (std::size_t position = 0; position < definition().invariants.size(); ++position) {
    const auto holds = [position](const lockstep::Service& service, const lockstep::Read& at, lockstep::TestContext& /*fakes*/) {
      return lockstep::detail::invariants_of(service)[position].holds(at);
    };
    checks.push_back({lockstep::detail::Check::Kind::always, definition().invariants[position].name, holds});
  }
  if (!make_previous) return;
  make_previous = [make = make_previous, own = service_] { return without_retired(make(), lockstep::detail::definition_of(*own)); };
}

void Workload::authenticate(Call& call) const {
  if (!definition().authenticator) return;
  ::service::set_item(call.metadata, std::string(kActionHeader), "1");
  lockstep::Metadata metadata([&call](std::string_view name) -> std::optional<std::string_view> {
    const auto found = std::find_if(call.metadata.begin(), call.metadata.end(), [name](const auto& item) { return item.first == name; });
    return found == call.metadata.end() ? std::nullopt : std::optional<std::string_view>(found->second);
  });
  metadata.certificate_name = call.caller;
  const lockstep::Result<std::string> caller =
      lockstep::detail::run_outside_handlers([&] { return (**definition().authenticator)(metadata); });
  if (caller) call.caller = *caller;
  else call.rejection = caller.error().code;
}

base::Result<Workload> Workload::make(const lockstep::detail::Workload& given, ::service::HandlerWatch* watch, SystemWatch system) {
  Workload workload(given);
  workload.watch_ = watch;
  workload.system_watch_ = system;
  if (const base::Status valid = ::service::validate(*workload.service_); !valid) return base::fail(valid.error());
  std::string wrong = check_actions(workload);
  if (wrong.empty()) wrong = check_outside(workload);
  if (wrong.empty() && given.make_model) wrong = check_other(workload.definition(), *given.make_model(), "the model");
  if (wrong.empty() && given.make_previous)
    wrong = check_previous(workload.definition(), *given.make_previous(), !given.fixed_handlers.empty());
  if (wrong.empty() && given.make_previous) wrong = check_schemas(given);
  if (wrong.empty()) wrong = check_fixes(workload);
  for (const std::string& table : given.erasable_tables) {
    if (find_table(workload.definition(), table) == nullptr)
      wrong = "operator_may_erase() names \"" + table + "\", which the service lacks";
  }
  for (const std::string& table : given.writable_tables) {
    if (find_table(workload.definition(), table) == nullptr)
      wrong = "operator_may_write() names \"" + table + "\", which the service lacks";
  }
  if (!wrong.empty()) return base::fail(base::Code::invalid, wrong);
  return workload;
}

base::Result<Workload> Workload::for_unit_test(const lockstep::ServiceFactory& make, const lockstep::ServiceFactory& previous,
                                               SystemWatch system) {
  Workload workload(lockstep::detail::Workload{make});
  workload.system_watch_ = system;
  if (const base::Status valid = ::service::validate(*workload.service_); !valid) return base::fail(valid.error());
  if (!previous) return workload;

  const std::unique_ptr<lockstep::Service> before = previous();
  std::string wrong = check_schemas({.make_service = make, .make_previous = previous});
  const bool raises_version = lockstep::detail::definition_of(*before).version < workload.definition().version;
  if (wrong.empty() && raises_version) wrong = check_previous(workload.definition(), *before);
  if (!wrong.empty()) return base::fail(base::Code::invalid, wrong);
  return workload;
}

Counts Workload::probes() const {
  Counts counts;
  for (const lockstep::detail::Check& check : checks) {
    if (check.kind == lockstep::detail::Check::Kind::sometimes) counts[probe_count(check.name)] = 0;
  }
  for (const lockstep::detail::Method& method : definition().methods) counts[success_count(method)] = 0;
  for (const lockstep::detail::Fake& fake : fakes) counts[delivery_count(fake.outbox)] = 0;
  return counts;
}

std::string probe_count(std::string_view name) { return std::string(kProbePrefix).append(name); }
std::string delivery_count(const std::string& outbox) { return probe_count("the outbox " + outbox + " delivers"); }

std::string success_count(const lockstep::detail::Method& method) { return probe_count(method.name + " succeeds"); }

}  // namespace sim::service
