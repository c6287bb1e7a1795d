#include "core/service/schema.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/base/utf8.h"

namespace service::inline lockstep_internal {

Schema::Schema(std::unique_ptr<lockstep::Service> service)
    : service_(std::move(service)),
      definition_(lockstep::detail::definition_of(*service_)),
      has_stale_reads_(std::ranges::any_of(definition_.methods, std::mem_fn(&Method::allows_stale))) {}

const google::protobuf::ServiceDescriptor& Schema::descriptor() const {
  return *google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(definition_.name);
}

std::optional<std::size_t> Schema::find_method(std::string_view name) const {
  for (std::size_t i = 0; i < definition_.methods.size(); ++i) {
    if (definition_.methods[i].name == name) return i;
  }
  return std::nullopt;
}

std::vector<std::string> Schema::table_names() const {
  std::vector<std::string> names;
  names.reserve(definition_.tables.size() + 12);
  for (const lockstep::detail::TableDefinition& table : definition_.tables) names.push_back(table.name);
  names.insert(names.end(), {"$deadlines", "$sessions", "$session_timeouts", "$skipped", "$crashes", "$parked", "$failed", "$lost",
                             "$failed_timers", "$keys", "$key_timer", "$schema"});
  return names;
}

WorkKind Schema::kind_of_work(std::string_view handler) const {
  if (owner_named(handler) == WorkOwner::hook) return WorkKind::hook;
  return has_handler(WorkKind::result, handler) ? WorkKind::result : WorkKind::timer;
}

bool Schema::has_handler(WorkKind kind, std::string_view name) const {
  switch (kind) {
    case WorkKind::hook: return find_hook(definition_, name) != nullptr;
    case WorkKind::result: return find_outbox(definition_, name) != nullptr;
    case WorkKind::timer: break;
  }
  const auto has_its_timers = [name](const lockstep::detail::TableDefinition& table) { return table.name == name && table.on_timer; };
  return std::ranges::any_of(definition_.tables, has_its_timers);
}

std::string Schema::timer_key_text(std::string_view handler, std::string_view key) const {
  for (const lockstep::detail::TableDefinition& table : definition_.tables) {
    if (table.name == handler && table.on_timer && table.key_text != nullptr) return base::to_valid_utf8(table.key_text(key));
  }
  return {};
}

base::Status Schema::foreign_command() const {
  return base::fail(base::Code::invalid, "the log holds a command that is not for " + definition_.name + "; run the program that wrote it");
}

base::Status Schema::missing_handler(std::string_view name) const {
  return base::fail(base::Code::invalid, "the log runs `" + std::string(name) + "` of " + definition_.name +
                                             ", which this build lacks; declare it as in the build that wrote the log");
}

base::Status Schema::check_data(std::string_view where, std::string_view name, std::uint64_t version) const {
  if (name != definition_.name) {
    return base::fail(base::Code::invalid,
                      std::string(where) + " belongs to " + std::string(name) + ", but this program serves " + definition_.name);
  }
  if (version <= definition_.version) return {};
  return base::fail(base::Code::invalid, base::format("{} has version {} of {}, but this build has only version {}; run a later build",
                                                      where, version, definition_.name, definition_.version));
}

std::string handler_name(const lockstep::detail::Definition& definition, std::uint64_t hash) {
  if (hash == base::hash64(kEditHandler)) return std::string(kEditHandler);
  std::vector<std::string_view> names;
  names.reserve(definition.methods.size() + definition.tables.size() + definition.hooks.size() + definition.gauges.size());
  for (const auto& method : definition.methods) names.emplace_back(method.name);
  for (const auto& table : definition.tables) names.emplace_back(table.name);
  for (const auto& hook : definition.hooks) names.emplace_back(hook.name);
  for (const auto& gauge : definition.gauges) names.emplace_back(gauge.name);

  const auto found = std::ranges::find_if(names, [hash](std::string_view name) { return base::hash64(name) == hash; });
  return found != names.end() ? std::string(*found) : "(a handler of another build)";
}

}  // namespace service
