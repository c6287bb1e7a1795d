#include "sim/service/call.h"

#include <chrono>
#include <sstream>
#include <utility>

#include <google/protobuf/text_format.h>

#include "lockstep/encoding.h"
#include "sim/plan/plan.h"

namespace sim::service {

std::string call_line(std::string_view method, base::Duration timeout, std::string_view request, std::optional<std::uint32_t> member) {
  std::string line = std::string(method) + " " + std::to_string(timeout / std::chrono::milliseconds(1)) + "ms";
  if (member) line += " @" + member_name(*member);
  return request.empty() ? line : line + " " + std::string(request);
}

base::Result<Call> parse_call(const lockstep::detail::Definition& definition, std::uint32_t member_count, const std::string& line) {
  std::istringstream in(line);
  std::string name;
  std::uint32_t milliseconds = 0;
  std::string unit;
  in >> name >> milliseconds >> unit >> std::ws;
  Call call{find_method(definition, name), std::chrono::milliseconds(milliseconds), std::nullopt, nullptr};
  bool is_valid = call.method != nullptr && milliseconds > 0 && unit == "ms";
  if (in.peek() == '@') {
    std::uint32_t number = 0;
    is_valid = is_valid && in.ignore().get() == 'm' && in >> number && number > 0;
    call.member = (number - 1) % member_count;
  }
  if (!is_valid) {
    return base::fail(base::Code::invalid,
                      "`" + line + "` is not a call of " + definition.name + "; write `METHOD 2000ms [@m1] [field: value ...]`");
  }
  std::string text;
  std::getline(in, text);
  std::unique_ptr<google::protobuf::Message> request(call.method->request->New());
  if (!google::protobuf::TextFormat::ParseFromString(text, request.get())) {
    return base::fail(base::Code::invalid, "the request in `" + line + "` is not a " + request->GetTypeName() + " in protobuf text");
  }
  call.request = std::move(request);
  return call;
}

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

}  // namespace sim::service
