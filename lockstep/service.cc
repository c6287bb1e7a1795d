#include "lockstep/service.h"

#include <algorithm>
#include <exception>
#include <new>
#include <tuple>

#include <google/protobuf/descriptor.h>

namespace lockstep {

Condition::Condition(Service* service) : id_(std::to_string(detail::definition_of(*service).condition_count++) + ":") {}

detail::Definition& detail::definition_of(Service& service) { return service.definition_; }

const std::vector<detail::Invariant>& detail::invariants_of(const Service& service) { return service.definition_.invariants; }

void detail::add_method(Definition& definition, Method method) {
  const google::protobuf::ServiceDescriptor* const service =
      google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(definition.name);
  const google::protobuf::MethodDescriptor* const declared = service != nullptr ? service->FindMethodByName(method.name) : nullptr;
  method.is_stream = declared != nullptr && declared->server_streaming();
  definition.methods.push_back(std::move(method));
}

void detail::mark_dropped_tables(Definition& definition) {
  for (const Drop& drop : definition.drops) {
    for (TableDefinition& table : definition.tables) {
      if (table.name == drop.name) table.dropped_since = drop.since;
    }
  }
}

const detail::OutboxDefinition* detail::find_outbox(const Definition& definition, std::string_view name) {
  for (const OutboxDefinition& outbox : definition.outboxes) {
    if (definition.tables[outbox.table].name == name) return &outbox;
  }
  return nullptr;
}

const detail::Hook* detail::find_hook(const Definition& definition, std::string_view name) {
  for (const Hook& hook : definition.hooks) {
    if (hook.name == name) return &hook;
  }
  return nullptr;
}

std::vector<const detail::Hook*> detail::hooks_in_order(const Definition& definition) {
  std::vector<const Hook*> hooks;
  hooks.reserve(definition.hooks.size());
  for (const Hook& hook : definition.hooks) hooks.push_back(&hook);
  std::sort(hooks.begin(), hooks.end(), [](const Hook* a, const Hook* b) {
    return std::tie(a->version, a->origin, a->name) < std::tie(b->version, b->origin, b->name);
  });
  return hooks;
}

void detail::leave_handler() {
  struct HandlerLeft {};  // not a std::exception, which handlers catch for their own errors
  if (std::uncaught_exceptions() == 0) throw HandlerLeft();
}

std::optional<std::string_view> detail::read_row(Rows& rows, TableId table, std::string_view key) {
  const std::optional<std::string_view> value = rows.get(table, key);
  if (rows.has_lost_row) leave_handler();
  return value;
}

detail::Outcome detail::catch_exceptions(const std::function<Outcome()>& handler, bool* lacked_memory) {
  try {
    return handler();
  } catch (const std::bad_alloc&) {
    if (lacked_memory == nullptr) std::terminate();  // other members may have had enough memory
    *lacked_memory = true;
    return Error{Code::resource_exhausted, "the handler could not allocate the memory that this request needs"};
  } catch (const std::exception& exception) {
    return Error{Code::internal, std::string(kExceptionText) + ": " + exception.what()};
  } catch (...) {
    return Error{Code::internal, std::string(kExceptionText)};
  }
}

}  // namespace lockstep
