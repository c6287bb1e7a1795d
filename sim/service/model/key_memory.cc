#include "sim/service/model/key_memory.h"

#include "core/service/protocol.h"
#include "lockstep/encoding.h"

namespace sim::service::inline lockstep_internal {

namespace {

Execution key_refusal(const rpc::Status& status) {
  Execution refusal;
  refusal.answer.code = static_cast<std::uint8_t>(status.code);
  refusal.error_message = status.message;
  return refusal;
}

std::string method_and_request(const Call& call) { return call.method->name + " " + lockstep::detail::encode(*call.request); }

}  // namespace

std::optional<rpc::Status> read_key(const Definition& definition, Call& call) {
  if (!call.method->is_write) return std::nullopt;
  for (const auto& [name, value] : call.metadata) {
    if (name != ::service::kKeyHeader) continue;
    if (definition.keys_since == lockstep::detail::kNoVersion) return ::service::keys_not_enabled();
    call.key = ::service::parse_key(value).value_or("");
    if (call.key.empty()) return ::service::invalid_key();
    break;
  }
  return std::nullopt;
}

std::optional<Execution> KeyMemory::find(const Call& call, lockstep::Time now, std::uint64_t count_max) const {
  if (const auto found = stored_.find({call.caller, call.key}); found != stored_.end()) {
    return found->second.request == method_and_request(call) ? found->second.result : key_refusal(::service::key_reused());
  }
  if (size() >= count_max && first_expiry() > now) return key_refusal(::service::too_many_keys());
  return std::nullopt;
}

void KeyMemory::add(const Call& call, const Execution& execution, Place place) {
  Stored& stored = stored_[{call.caller, call.key}];
  stored.request = method_and_request(call);
  stored.result.answer = execution.answer;
  stored.result.error_message = execution.error_message;
  names_[place] = {call.caller, call.key};
}

std::optional<KeyMemory::Place> KeyMemory::erase_expired(lockstep::Time now) {
  if (names_.empty() || first_expiry() > now) return std::nullopt;
  const auto oldest = names_.extract(names_.begin());
  stored_.erase(oldest.mapped());
  return oldest.key();
}

}  // namespace sim::service
