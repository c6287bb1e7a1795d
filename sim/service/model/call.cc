#include "sim/service/model/call.h"

#include "core/rpc/status.h"
#include "lockstep/encoding.h"
#include "lockstep/text.h"

namespace sim::service::inline lockstep_internal {

const lockstep::detail::Method* find_method(const lockstep::detail::Definition& definition, std::string_view name) {
  for (const lockstep::detail::Method& method : definition.methods) {
    if (method.name == name) return &method;
  }
  return nullptr;
}

std::unique_ptr<google::protobuf::Message> parse_as(const google::protobuf::Message& prototype, std::string_view bytes) {
  std::unique_ptr<google::protobuf::Message> message(prototype.New());
  if (!lockstep::detail::parse_message(bytes, *message)) return nullptr;
  return message;
}

std::string call_text(const Call& call) {
  const std::string text = call.method->name + " " + lockstep::detail::message_text(*call.request);
  return call.key.empty() ? text : text + " with the key " + lockstep::detail::string_text(call.key);
}

std::string answer_text(const Call& call, const Answer& answer) {
  if (answer.code != 0) return std::string(rpc::to_text(static_cast<rpc::StatusCode>(answer.code)));
  const auto response = parse_as(*call.method->response, answer.response);
  return response != nullptr ? lockstep::detail::message_text(*response) : "a malformed response";
}

}  // namespace sim::service
