#include "core/node/gateway/json.h"

#include <google/protobuf/message.h>

#include <cstddef>
#include <cstdint>
#include <memory>

#include "core/base/assert.h"
#include "core/node/gateway/json_reader.h"
#include "core/node/gateway/json_string.h"
#include "core/node/gateway/json_syntax.h"
#include "core/node/gateway/json_writer.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::Message;

std::unique_ptr<Message> make(const Descriptor& type) {
  const Message* const prototype = google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type);
  ASSERT(prototype != nullptr);
  return std::unique_ptr<Message>(prototype->New());
}

}  // namespace

std::string_view first_json(std::string_view text) {
  text = without_blanks_before(text);
  if (text.empty()) return text;
  if (text.front() != '{' && text.front() != '[') return text.substr(0, text.find_first_of(" \t\r\n"));
  std::size_t depth = 0;
  bool is_quoted = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (is_quoted) {
      if (c == '\\') ++at;
      is_quoted = c != '"';
    } else if (c == '"') {
      is_quoted = true;
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if ((c == '}' || c == ']') && --depth == 0) {
      return text.substr(0, at + 1);
    }
  }
  return text;
}

base::Result<std::string> from_json(const Descriptor& type, std::string_view json) {
  if (without_blanks_before(json).empty()) return std::string();
  const base::Result<std::string_view> whole = well_formed_json(json);
  if (!whole) return std::unexpected(whole.error());
  const std::unique_ptr<Message> message = make(type);
  if (const std::string fault = read_json(*whole, *message); !fault.empty()) return base::fail(base::Code::invalid, "proto: " + fault);
  return message->SerializeAsString();
}

std::string to_json(const Descriptor& type, std::string_view message) {
  JsonTypes types(JsonStyle::etcd);
  std::string out;
  JsonWriter(types, type, message).write(out, SIZE_MAX);
  return out;
}

std::string error_as_json(int code, std::string_view message) {
  std::string out = "{\"code\":" + std::to_string(code);
  if (!message.empty()) append_json_text(out.append(",\"message\":"), message);
  return out.append("}");
}

}  // namespace node
