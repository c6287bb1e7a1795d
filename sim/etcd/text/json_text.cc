#include "sim/etcd/text/json_text.h"

#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <memory>

#include "core/base/assert.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kStrayField = R"("stray":[{"a":null,"b":[true,false,{}],"c":"\"}\\ \u00e4\n"},-1.5e-3,[]])";

std::unique_ptr<google::protobuf::Message> empty_message(const google::protobuf::Descriptor& type) {
  return std::unique_ptr<google::protobuf::Message>(google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
}

std::string respelt_value(std::string_view name, std::string text, unsigned spelling) {
  const bool is_bytes = name == "key" || name == "value" || name == "range_end" || name == "rangeEnd";
  if (is_bytes && (spelling & kUrlSafeBytes) != 0) {
    std::erase(text, '=');
    std::ranges::replace(text, '+', '-');
    std::ranges::replace(text, '/', '_');
  }
  constexpr std::size_t kExactDigits = 15;  // a double holds this many digits exactly
  const bool is_number = !is_bytes && !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
  if (!is_number || (spelling & kBareNumbers) == 0) return '"' + text + '"';
  if (text.size() > kExactDigits || text.back() % 2 != 0) return text;
  return text.size() > 1 && text.back() == '0' ? text.substr(0, text.size() - 1) + "e1" : text + ".0";
}

// No string in the workload's requests contains a quote, so each pair of quotes delimits one string.
std::string respelt(std::string_view json, unsigned spelling) {
  std::string out;
  std::string_view name;
  for (std::size_t begin = json.find('"'); begin != std::string_view::npos; begin = json.find('"')) {
    const std::size_t end = json.find('"', begin + 1);
    const std::string_view text = json.substr(begin + 1, end - begin - 1);
    out += json.substr(0, begin);
    json.remove_prefix(end + 1);
    if (!json.starts_with(':')) {
      out += respelt_value(name, std::string(text), spelling);
      continue;
    }
    name = text;
    if (name == "key" && (spelling & kStrayFields) != 0) out.append(kStrayField).append(R"(,"prevKv2":null,"k\u0065y")");
    else out.append(1, '"').append(name).append(1, '"');
  }
  return out.append(json);
}

}  // namespace

const google::protobuf::MethodDescriptor& method_at(std::string_view path) {
  std::string name(path.substr(1));
  std::ranges::replace(name, '/', '.');
  const google::protobuf::MethodDescriptor* const method = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(name);
  ASSERT(method != nullptr);
  return *method;
}

std::string to_json_text(const google::protobuf::Descriptor& type, std::string_view bytes, unsigned spelling) {
  const auto message = empty_message(type);
  ASSERT(message->ParseFromString(std::string(bytes)));
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = (spelling & kProtoNames) != 0;
  options.always_print_enums_as_ints = (spelling & kEnumsAsNumbers) != 0;
  options.add_whitespace = (spelling & kIndented) != 0;
  std::string json;
  ASSERT(google::protobuf::util::MessageToJsonString(*message, &json, options).ok());
  return respelt(json, spelling);
}

std::optional<std::string> from_json_text(const google::protobuf::Descriptor& type, std::string_view json) {
  const auto message = empty_message(type);
  if (!google::protobuf::util::JsonStringToMessage(std::string(json), message.get()).ok()) return std::nullopt;
  return message->SerializeAsString();
}

}  // namespace sim::etcd
