#include "core/service/request/call_context.h"

#include <utility>

#include "core/base/assert.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/request/quota.h"
#include "core/service/state/sessions.h"

namespace service::inline lockstep_internal {

using lockstep::detail::kExceptionText;

bool has_exception_text(std::string_view answer) {
  const std::string_view message = answer.substr(1);
  return answer.front() == static_cast<char>(lockstep::Code::internal) && message.starts_with(kExceptionText) && message != kExceptionText;
}

void CallContext::move_exception_text_to_log(std::string_view handler, std::string& answer) const {
  ASSERT(has_exception_text(answer));
  world.observer.log(io::Level::error, "a handler failed, and its client received INTERNAL",
                     {{"handler", handler}, {"error", std::string_view(answer).substr(1)}});
  answer.resize(1 + kExceptionText.size());
}

std::string CallContext::read(std::size_t method, std::string& request, std::string_view caller) {
  if (is_stopped) return answer_of(status_of(node::ErrorId::stopped));
  if (node::is_concerned_by_alarm(machine)) return answer_of(status_of(node::ErrorId::corrupt));
  const Method& own = machine.schema().definition().methods[method];
  if (own.until <= machine.header().version) return answer_of(method_retired(own.name));
  base::Result<std::string> answer = machine.handlers().read(method, request, caller);
  if (answer && has_exception_text(*answer)) move_exception_text_to_log(own.name, *answer);
  if (answer) return std::move(*answer);
  failure.on_read_failed(answer.error());
  return answer_of(status_of(node::ErrorId::stopped));
}

std::optional<rpc::Status> CallContext::check_version(const Method& method) const {
  const std::uint64_t version = machine.header().version;
  if (method.since <= version) {
    // A member that lacks the handler would stop at the call.
    const StoredSchema* const stored = method.is_write ? machine.stored_schema() : nullptr;
    if (stored == nullptr || stored->writes.contains(method.name)) return std::nullopt;
    return service::failure(rpc::StatusCode::unimplemented, method.name + " is new, and not every member has it yet; finish the upgrade");
  }
  return service::failure(rpc::StatusCode::unimplemented, method.name + " needs version " + std::to_string(method.since) +
                                                              " on every member, but the cluster is at version " + std::to_string(version) +
                                                              "; finish the upgrade");
}

bool CallContext::allows(Growth growth, std::size_t bytes) const { return service::allows(quota->room_for(bytes), growth); }

void CallContext::send_position(rpc::CallContext& call) const {
  if (machine.schema().has_stale_reads()) call.set_response_metadata(kPositionHeader, to_text(position()));
}

}  // namespace service
