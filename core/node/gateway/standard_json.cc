#include "core/node/gateway/standard_json.h"

#include <google/protobuf/message.h>

#include <cstdint>
#include <memory>

#include "core/api/nesting.h"
#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/node/gateway/json_form.h"
#include "core/node/gateway/json_syntax.h"
#include "core/node/gateway/json_writer.h"

namespace node::inline lockstep_internal {
namespace {

std::unique_ptr<google::protobuf::Message> new_message(const google::protobuf::Descriptor& type) {
  const google::protobuf::Message* const prototype = google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type);
  ASSERT(prototype != nullptr);
  return std::unique_ptr<google::protobuf::Message>(prototype->New());
}

std::unexpected<base::Error> json_refusal(const std::string& why) { return base::fail(base::Code::invalid, base::to_valid_utf8(why)); }

}  // namespace

base::Result<std::string> from_standard_json(const google::protobuf::Descriptor& type, const JsonValue& json, JsonSource source) {
  const base::Result<std::string> bytes = read_json_message(type, json, source);
  if (!bytes) return json_refusal(bytes.error().detail);

  // Otherwise a client could store what it cannot read back.
  const bool is_shallow = lockstep::detail::NestingCheck::of(type, *bytes) == lockstep::detail::Nesting::within_limits;
  const std::unique_ptr<google::protobuf::Message> message = new_message(type);
  if (!is_shallow || !message->ParsePartialFromString(*bytes)) return json_refusal(too_deep_for_json());
  return message->SerializePartialAsString();
}

base::Result<std::string> from_standard_json(const google::protobuf::Descriptor& type, std::string_view body) {
  const auto refuse = [&type](const std::string& why) {
    return json_refusal("the body is not a " + std::string(type.full_name()) + " in JSON: " + why);
  };
  body = base::without_byte_order_mark(body);
  if (body.starts_with("\xFF\xFE") || body.starts_with("\xFE\xFF")) return refuse("it is UTF-16; send UTF-8");
  if (without_blanks_before(body).empty()) return std::string();

  const base::Result<JsonTree> tree = JsonTree::parse(body);
  base::Result<std::string> message = tree ? from_standard_json(type, tree->root(), JsonSource::request) : base::fail(tree.error());
  if (!message) return refuse(message.error().detail);
  return message;
}

base::Result<std::string> to_standard_json(const google::protobuf::Descriptor& type, std::string_view message) {
  JsonTypes types;
  std::string json;
  if (const base::Status written = append_standard_json(json, types, type, message); !written) return base::fail(written.error());
  return json + "\n";
}

base::Status append_standard_json(std::string& out, JsonTypes& types, const google::protobuf::Descriptor& type, std::string_view message,
                                  RequiredFields required) {
  ASSERT(types.is_standard());
  JsonWriter writer(types, type, message);
  if (required == RequiredFields::unchecked) writer.allow_missing_fields();
  writer.write(out, SIZE_MAX);
  return writer.fault().empty() ? base::Status() : json_refusal(writer.fault());
}

}  // namespace node
