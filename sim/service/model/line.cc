#include "sim/service/model/line.h"

#include <chrono>
#include <memory>
#include <sstream>
#include <utility>

#include <google/protobuf/text_format.h>

#include "core/api/short_text.h"
#include "sim/plan/plan.h"

namespace sim::service::inline lockstep_internal {

std::string to_text(const Line& line) {
  const Call& call = line.call;
  std::string text = line.action != nullptr ? line.action->name : line.is_noop() ? std::string(kNoopLine) : call.method->name;
  text += " " + std::to_string(call.timeout / std::chrono::milliseconds(1)) + "ms";
  if (call.member) text += " @" + member_name(*call.member);
  if (line.action != nullptr) return text + " #" + std::to_string(line.seed);
  return line.is_noop() || call.request->ByteSizeLong() == 0 ? text : text + " " + lockstep::detail::short_text(*call.request);
}

bool is_workload_line(const std::string& text) {
  std::istringstream in(text);
  std::string name;
  std::uint32_t milliseconds = 0;
  std::string unit;
  return in >> name >> milliseconds >> unit && unit == "ms";
}

base::Result<std::optional<Line>> parse_line(const Workload& workload, std::uint32_t member_count, const std::string& text) {
  const auto invalid = [&text](const std::string& why) { return base::fail(base::Code::invalid, "`" + text + "` is invalid: " + why); };
  if (!is_workload_line(text)) return std::optional<Line>();
  std::istringstream in(text);
  std::string name;
  std::uint32_t milliseconds = 0;
  std::string unit;
  in >> name >> milliseconds >> unit >> std::ws;
  if (milliseconds == 0) return invalid("the timeout must be at least 1ms");
  Line line;
  line.call.timeout = std::chrono::milliseconds(milliseconds);
  if (in.peek() == '@') {
    std::uint32_t number = 0;
    if (in.ignore().get() != 'm' || !(in >> number) || number == 0) return invalid("write a member as `@m1`");
    line.call.member = (number - 1) % member_count;
    in >> std::ws;
  }
  if (name == kNoopLine) return std::optional(line);
  if (in.peek() == '#') {
    for (const lockstep::detail::Action& action : workload.actions) {
      if (action.name == name) line.action = &action;
    }
    if (line.action == nullptr) return invalid("this program has no action \"" + name + "\"");
    if (!(in.ignore() >> line.seed) || !in.eof()) return invalid("a number must follow the `#`");
    return std::optional(line);
  }
  line.call.method = find_method(workload.definition(), name);
  if (line.call.method == nullptr) return invalid(workload.definition().name + " has no method " + name);
  std::string fields;
  std::getline(in, fields);
  std::unique_ptr<google::protobuf::Message> request(line.call.method->request->New());
  if (!google::protobuf::TextFormat::ParseFromString(fields, request.get())) {
    return invalid("the request is not a " + std::string(request->GetTypeName()) + " in protobuf text");
  }
  line.call.request = std::move(request);
  return std::optional(line);
}

}  // namespace sim::service
