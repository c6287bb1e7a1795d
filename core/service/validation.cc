#include "core/service/validation.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "core/service/engine/cursor.h"

namespace service::inline lockstep_internal {

namespace {

using lockstep::detail::Definition;
using lockstep::detail::Method;
using lockstep::detail::MigrationDefinition;

// Returns whether the name has the form that Prometheus requires of a metric.
bool is_identifier(std::string_view name) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; };
  const auto is_allowed = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
  return !name.empty() && name.size() <= 100 && is_letter(name.front()) && std::all_of(name.begin(), name.end(), is_allowed);
}

std::string too_new(std::uint32_t version) {
  return "is new in version " + std::to_string(version) + "; pass at least that version to the constructor of lockstep::Service";
}

// These return what is wrong, or an empty string.
std::string check_method(const Definition& definition, const google::protobuf::ServiceDescriptor& descriptor, const Method& method) {
  const google::protobuf::MethodDescriptor* const declared = descriptor.FindMethodByName(method.name);
  if (declared == nullptr) {
    std::string names;
    for (int i = 0; i < descriptor.method_count(); ++i) names += (i == 0 ? "" : ", ") + std::string(descriptor.method(i)->name());
    return "is not in " + std::string(descriptor.file()->name()) + ", which declares " + names;
  }
  if (declared->client_streaming()) return "takes a stream of requests; only a stream of responses is supported";
  if (method.is_stream && method.is_write) return "returns a stream, so its handler must be const: a live query or a cursor";
  if (!method.is_stream && method.cursor) return "has a cursor as its handler; declare it with `returns (stream …)`";
  if (method.allows_stale && (method.is_write || method.is_stream)) return "is not a unary read, so it cannot have allow_stale()";
  if (method.is_long && (method.is_write || (!method.cursor && (method.is_stream || method.may_wait))))
    return "has long_read(), so its handler must be a cursor, or a unary read that does not return lockstep::OrWait";
  if (declared->input_type() != method.request->GetDescriptor()) {
    return "takes " + std::string(declared->input_type()->full_name()) + ", but its handler takes " +
           std::string(method.request->GetTypeName());
  }
  if (declared->output_type() != method.response->GetDescriptor()) {
    return "returns " + std::string(declared->output_type()->full_name()) + ", but its handler returns " +
           std::string(method.response->GetTypeName());
  }
  if (method.since > definition.version) return too_new(method.since);
  if (method.until != lockstep::detail::kNoVersion && (method.until <= method.since || method.until > definition.version)) {
    return "needs an until() that is above its since(), and not above the service's version";
  }
  return method.cursor ? lockstep::detail::check_position(*declared->input_type(), *declared->output_type(), method.position_field) : "";
}

std::string check_name(std::string_view kind, const std::string& name, std::set<std::string>& seen) {
  if (!is_identifier(name)) return "the " + std::string(kind) + " \"" + name + "\" needs a name of up to 100 letters, digits and `_`";
  return seen.insert(name).second ? "" : "two " + std::string(kind) + "s are named \"" + name + "\"";
}

std::string check_metric_name(std::string_view kind, const std::string& name, const std::string& help, std::set<std::string>& seen) {
  if (std::string wrong = check_name(kind, name, seen); !wrong.empty()) return wrong;
  const std::string subject = "the " + std::string(kind) + " \"" + name + "\"";
  for (const std::string_view prefix : {"etcd_", "go_", "grpc_", "lockstep_", "os_", "process_", "promhttp_"}) {
    if (name.starts_with(prefix)) return subject + " has a prefix of the built-in metrics; choose another";
  }
  return help.find_first_of("\n\\") == std::string::npos ? "" : "the help of " + subject + " must be one line without `\\`";
}

std::string check_metrics(const Definition& definition) {
  constexpr std::size_t kBoundsMax = 50;
  std::set<std::string> names;
  for (const lockstep::detail::Gauge& gauge : definition.gauges) {
    if (std::string wrong = check_metric_name("gauge", gauge.name, gauge.help, names); !wrong.empty()) return wrong;
  }
  for (const lockstep::detail::MetricDefinition& metric : definition.metrics) {
    if (std::string wrong = check_metric_name("metric", metric.name, metric.help, names); !wrong.empty()) return wrong;
    std::set<std::string> labels;
    for (const std::string& label : metric.labels) {
      if (std::string wrong = check_name("label", label, labels); !wrong.empty()) return "in the metric \"" + metric.name + "\", " + wrong;
      if (label == "le" || label.starts_with("__")) return "Prometheus reserves the label \"" + label + "\"; choose another";
    }
    if (!metric.bounds) continue;
    const std::vector<double>& bounds = *metric.bounds;
    const bool are_finite = std::all_of(bounds.begin(), bounds.end(), [](double bound) { return std::isfinite(bound); });
    const bool ascend = std::adjacent_find(bounds.begin(), bounds.end(), std::greater_equal<>()) == bounds.end();
    if (!are_finite || !ascend || bounds.size() > kBoundsMax) {
      return "the histogram \"" + metric.name + "\" needs at most 50 finite bounds, in ascending order";
    }
  }
  return {};
}

bool has_tasks_named(const Definition& definition, const std::string& name) {
  return std::ranges::any_of(definition.tables,
                             [&name](const auto& table) { return table.name == name && table.has_tasks && !table.is_internal; });
}

std::string check_hooks(const Definition& definition) {
  for (const std::string& name : definition.endless_tasks) {
    if (!has_tasks_named(definition, name)) return "it has upgrade_despite_tasks(\"" + name + "\"), but no tasks have that name";
  }
  std::set<std::string> names;
  for (const lockstep::detail::Hook& hook : definition.hooks) {
    if (hook.version == 0) return "`" + hook.name + "` names no version; versions begin at 1";
    if (hook.version > definition.version) return "`" + hook.name + "` " + too_new(hook.version);
    if (const std::size_t comma = hook.name.find(','); comma != std::string::npos) {
      const std::string own_name = hook.name.substr(comma + 1, hook.name.size() - comma - 2);
      if (!is_identifier(own_name)) return "`" + hook.name + "` needs a name of up to 100 letters, digits and `_`";
    }
    if (!names.insert(hook.name).second) return "`" + hook.name + "` has two handlers; call one from the other";
  }
  return {};
}

std::string check_outboxes(const Definition& definition) {
  constexpr std::uint32_t kInFlightMax = 1000;
  const auto is_in_range = [](lockstep::Duration time) { return time >= std::chrono::milliseconds(1) && time <= std::chrono::hours(24); };
  for (const lockstep::detail::OutboxDefinition& outbox : definition.outboxes) {
    const lockstep::OutboxOptions& options = outbox.options;
    const std::string subject = "the outbox \"" + definition.tables[outbox.table].name + "\" needs ";
    if (options.in_flight_max == 0 || options.in_flight_max > kInFlightMax) return subject + "an in_flight_max from 1 to 1000";
    if (!is_in_range(options.timeout) || !is_in_range(options.backoff_min) || !is_in_range(options.backoff_max)) {
      return subject + "a timeout and backoffs between a millisecond and a day";
    }
    if (options.backoff_min > options.backoff_max) return subject + "a backoff_min that is not above its backoff_max";
  }
  return {};
}

std::string check_drop(const Definition& definition, const lockstep::detail::Drop& drop) {
  if (drop.since < 2 || drop.since > definition.version) return "needs a version from 2 up to the service's own; raise that";
  for (const lockstep::detail::TableDefinition& table : definition.tables) {
    if (table.name == drop.name && drop.since <= definition.oldest_version) {
      return "has taken effect in every version from oldest_version() on; delete it, and the declaration of that name";
    }
    const auto hook =
        std::ranges::find_if(definition.hooks, [&](const auto& one) { return one.is_of_author() && one.version == drop.since; });
    if (table.name == drop.name && hook != definition.hooks.end()) {
      return "would erase the rows before " + hook->name + " or its tasks could copy them; drop it in version " +
             std::to_string(drop.since + 1);
    }
  }
  for (const lockstep::detail::IndexDefinition& index : definition.indexes) {
    const lockstep::detail::TableDefinition& entries = definition.tables[index.entries];
    if (entries.name == drop.name && drop.since <= index.since) return "needs a version above the since() of that index";
    if (definition.tables[index.table].name == drop.name && entries.dropped_since > drop.since) {
      return "would leave the index \"" + entries.name + "\" without its table; drop that too";
    }
  }
  for (const std::string& name : drop.unrelated_tasks) {
    if (!has_tasks_named(definition, name)) return "has despite_tasks(\"" + name + "\"), but no tasks have that name";
  }
  return {};
}

std::string check_drops(const Definition& definition) {
  std::set<std::string> names;
  for (const lockstep::detail::Drop& drop : definition.drops) {
    if (std::string wrong = check_name("dropped table", drop.name, names); !wrong.empty()) return wrong;
    if (const std::string wrong = check_drop(definition, drop); !wrong.empty()) return "drop(\"" + drop.name + "\") " + wrong;
  }
  return {};
}

// As StoredSchema::is_abandoned().
bool may_stay_incomplete(const Definition& definition, const MigrationDefinition& copy) {
  return definition.tables[copy.target].dropped_since == copy.since + 1 && definition.tables[copy.source].dropped_since > copy.since + 1;
}

// The versions in which two migrations change or read one table must not overlap, unless a copy continues from a finished one.
std::string check_neighbours(const Definition& definition, const MigrationDefinition& own, const MigrationDefinition& other) {
  const std::string which = "the migration \"" + other.name + "\"";
  const std::uint32_t other_end = end_version(definition, other);
  if (own.is_rewrite) {
    const bool is_being_copied = other.source == own.source && other.since <= own.since && own.since < other_end;
    const bool is_being_filled = !other.is_rewrite && other.target == own.source && own.since < other_end;
    return is_being_copied || is_being_filled ? "needs a version in which " + which + " does not use its table" : "";
  }
  if (other.is_rewrite) return {};
  if (other.target == own.source && own.since <= other.since) return "needs a later version than " + which + ", which fills its source";
  if (other.target != own.target || (other.since == own.since && other_end == end_version(definition, own))) return {};
  return "must begin and end in the same versions as " + which + ", which has the same target";
}

std::string check_migration(const Definition& definition, const MigrationDefinition& migration) {
  if (migration.since < 2 || migration.since > definition.version) return "needs a version from 2 up to the service's own; raise that";
  if (!migration.is_rewrite && migration.source == migration.target) return "copies a table into itself; use migrate_in_place()";
  if (migration.until != lockstep::detail::kNoVersion && (migration.until <= migration.since || migration.until > definition.version))
    return "needs an until() that is above its since(), and not above the service's version";
  for (const lockstep::detail::TableId table : {migration.source, migration.target}) {
    if (definition.tables[table].dropped_since > migration.since) continue;
    return "needs \"" + definition.tables[table].name + "\" in its own version; drop that in version " +
           std::to_string(migration.since + 1);
  }
  if (std::ranges::count(definition.drops, migration.name, &lockstep::detail::Drop::name) > 0)
    return "cannot be dropped; a copy ends with until(), or with a drop of one of its tables";

  const auto keeps_the_rows = [&](const MigrationDefinition& copy) {
    return !copy.is_rewrite && copy.source == migration.source && !may_stay_incomplete(definition, copy);
  };
  const lockstep::detail::TableDefinition& source = definition.tables[migration.source];
  if (may_stay_incomplete(definition, migration) && source.dropped_since != lockstep::detail::kNoVersion &&
      std::ranges::none_of(definition.migrations, keeps_the_rows)) {
    return "is abandoned, so drop(\"" + source.name + "\") would erase rows that nothing has copied; remove that drop, or add another copy";
  }

  for (const std::size_t position : definition.tables[migration.source].indexes) {
    const lockstep::detail::IndexDefinition& index = definition.indexes[position];
    if (!migration.is_rewrite || index.since != migration.since) continue;
    return "must finish before the index \"" + definition.tables[index.entries].name + "\" is filled; give that the next version";
  }
  for (const MigrationDefinition& other : definition.migrations) {
    if (std::string wrong = &other != &migration ? check_neighbours(definition, migration, other) : ""; !wrong.empty()) return wrong;
  }
  return {};
}

std::string check_migrations(const Definition& definition) {
  std::set<std::string> names;
  for (const MigrationDefinition& migration : definition.migrations) {
    if (std::string wrong = check_name("migration", migration.name, names); !wrong.empty()) return wrong;
    const std::string subject = "the migration \"" + migration.name + "\" ";
    if (std::ranges::count(definition.tables, migration.name, &lockstep::detail::TableDefinition::name) > 0)
      return subject + "has the name of a table; choose another";
    if (const std::string wrong = check_migration(definition, migration); !wrong.empty()) return subject + wrong;
  }
  return {};
}

std::string check_keys(const Definition& definition) {
  if (definition.keys_since == lockstep::detail::kNoVersion) return {};
  if (definition.keys_since == 0 || definition.keys_since > definition.version) {
    return "idempotency_keys() needs since() with a version from 1 up to the service's own";
  }
  if (definition.keys.lifetime < std::chrono::seconds(1) || definition.keys.lifetime > std::chrono::years(1)) {
    return "the lifetime of idempotency keys must be between a second and a year";
  }
  if (definition.keys.caller_count_max == 0) return "idempotency_keys() needs a caller_count_max of at least 1";
  return definition.keys.count_max == 0 ? "idempotency_keys() needs a count_max of at least 1" : "";
}

std::string check_definition(const Definition& definition) {
  if (!definition.problem.empty()) return definition.problem;
  const google::protobuf::ServiceDescriptor* const descriptor =
      google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(definition.name);
  if (descriptor == nullptr) return "no .proto file in this program declares it; write its name with its package, as in \"jobs.Queue\"";
  for (const std::string_view own :
       {"etcdserverpb.Cluster", "etcdserverpb.Maintenance", "grpc.health.v1.Health", "lockstep.Sessions", "v3", "v3beta"}) {
    if (definition.name == own) return "every member already serves this name; choose another";
  }
  if (definition.version == 0) return "versions begin at 1";
  if (definition.oldest_version == 0 || definition.oldest_version > definition.version) {
    return "oldest_version() needs a version from 1 up to the service's own";
  }
  if (definition.session_timeout < std::chrono::milliseconds(1) || definition.session_timeout > std::chrono::years(1)) {
    return "the session timeout must be between a millisecond and a year";
  }
  if (definition.methods.empty()) return "it has no methods; call method() in its constructor";
  std::set<std::string> methods;
  for (const Method& method : definition.methods) {
    if (const std::string wrong = check_method(definition, *descriptor, method); !wrong.empty())
      return "the method " + method.name + " " + wrong;
    if (!methods.insert(method.name).second) return "the method " + method.name + " has two handlers";
  }
  std::set<std::string> tables;
  for (const lockstep::detail::TableDefinition& table : definition.tables) {
    if (table.is_internal) continue;
    if (std::string wrong = check_name("table", table.name, tables); !wrong.empty()) return wrong;
  }
  for (const auto check : {check_migrations, check_hooks, check_drops, check_outboxes, check_metrics, check_keys}) {
    if (std::string wrong = check(definition); !wrong.empty()) return wrong;
  }
  return {};
}

}  // namespace

base::Status validate(lockstep::Service& service) {
  const Definition& definition = lockstep::detail::definition_of(service);
  const std::string wrong = check_definition(definition);
  return wrong.empty() ? base::Status() : base::fail(base::Code::invalid, "service \"" + definition.name + "\": " + wrong);
}

}  // namespace service
