#include "sim/service/model/exceptions.h"

#include <memory>

namespace sim::service::inline lockstep_internal {

void Exceptions::arm(Kind kind) {
  constexpr std::uint32_t kCallsThatThrow = 4;
  if (kind == Kind::calls) calls_left_ += kCallsThatThrow;
  else armed_.push_back(kind);
}

bool Exceptions::throws(const std::string& handler, bool is_call, std::uint64_t index) {
  if (index <= decided_until_) return thrown_.contains({handler, index});
  decided_until_ = index;
  if (!is_allowed_()) return false;

  if (is_call) {
    if (calls_left_ == 0) return false;
    --calls_left_;
  } else if (!broken_.contains(handler)) {
    if (armed_.empty()) return false;
    if (armed_.front() == Kind::always) broken_.insert(handler);
    armed_.pop_front();
  }
  thrown_.emplace(handler, index);
  return true;
}

// No hook throws, because Replay takes each parked hook for one that runs again by itself.
void Exceptions::plant(Definition& definition, const std::string& text) {
  const auto throwing = [&](const std::string& name, bool is_call, auto handler) {
    return [this, name, is_call, text, own = std::move(handler)](lockstep::Write& at, auto&&... inputs) {
      if (throws(name, is_call, at.index)) throw_simulated_exception(text);
      return own(at, inputs...);
    };
  };
  for (lockstep::detail::Method& method : definition.methods) {
    if (method.is_write && !method.may_wait) method.handler = throwing(method.name, true, std::move(method.handler));
  }
  for (lockstep::detail::TableDefinition& table : definition.tables) {
    if (table.on_timer) table.on_timer = throwing(table.name, false, std::move(table.on_timer));
  }
  for (lockstep::detail::OutboxDefinition& outbox : definition.outboxes)
    outbox.on_result = throwing(definition.tables[outbox.table].name, false, std::move(outbox.on_result));
}

Workload Exceptions::plant(Workload workload) {
  workload.make_service = [this, make = workload.make_service] {
    std::unique_ptr<lockstep::Service> service = make();
    plant(lockstep::detail::definition_of(*service), "in another build");
    return service;
  };
  return workload;
}

}  // namespace sim::service
