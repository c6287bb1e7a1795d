#include "core/service/request/call_context.h"

#include <utility>

#include "core/base/assert.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/request/quota.h"

namespace service::inline lockstep_internal {

void CallContext::move_exception_text_to_log(std::string_view handler, Answer& answer) const {
  ASSERT(answer.quotes_exception());
  world.observer.log(io::Level::error, "a handler failed, and its client received INTERNAL",
                     {{"handler", handler}, {"error", answer.payload()}});
  answer = Answer::decode(std::string(answer.encoded_without_quotation()));
}

rpc::Status CallContext::status_of_long(std::size_t method, Answer error) const {
  if (error.quotes_exception()) move_exception_text_to_log(machine.schema().definition().methods[method].name, error);
  return error.status();
}

std::optional<Answer> CallContext::read(std::size_t method, std::string& request, std::string_view caller, RowFetch& fetch) {
  if (fetch.is_fetching()) return std::nullopt;
  if (is_stopped) return Answer::error(status_of(node::ErrorId::stopped));
  if (node::is_concerned_by_alarm(machine)) return Answer::error(status_of(node::ErrorId::corrupt));
  const Method& own = machine.schema().definition().methods[method];
  if (own.until <= machine.header().version) return Answer::error(method_retired(own.name));
  base::Result<Answer> answer = machine.handlers().read(method, request, caller, &fetch);
  if (machine.fetch_cold_rows(fetch)) return std::nullopt;
  if (answer && answer->quotes_exception()) move_exception_text_to_log(own.name, *answer);
  if (answer) return std::move(*answer);
  failure.on_read_failed(answer.error());
  return Answer::error(status_of(node::ErrorId::stopped));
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

bool CallContext::allows(Growth growth, std::size_t bytes) const {
  return service::allows(disks.have_followers_room_for(bytes) ? quota->room_for(bytes) : node::Room::none, growth);
}

void CallContext::send_position(rpc::CallContext& call) const {
  if (machine.schema().has_stale_reads()) call.set_response_metadata(kPositionHeader, to_text(position()));
}

}  // namespace service
