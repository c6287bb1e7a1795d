#include "core/node/gateway/standard_json.h"

#include <google/protobuf/message.h>
#include <google/protobuf/stubs/common.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/api/nesting.h"
#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/node/gateway/json_syntax.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::DescriptorPool;
using google::protobuf::util::TypeResolver;
using lockstep::detail::kAnyDepthMax;
using lockstep::detail::kMessageDepthMax;
using lockstep::detail::Nesting;
using lockstep::detail::NestingCheck;

constexpr std::string_view kTypeUrlPrefix = "type.googleapis.com";
constexpr std::size_t kJsonDepthMax = 2 * kMessageDepthMax;  // a message may be an object in a list
constexpr std::size_t kRereadJsonBytesMax = 64U << 10U;      // in addition to the size of the text

std::string type_url(std::string_view name) { return std::string(kTypeUrlPrefix) + "/" + std::string(name); }

std::unique_ptr<google::protobuf::Message> new_message(const google::protobuf::Descriptor& type) {
  const google::protobuf::Message* const prototype = google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type);
  ASSERT(prototype != nullptr);
  return std::unique_ptr<google::protobuf::Message>(prototype->New());
}

// Current protobuf repeats the spaces of its "invalid JSON" messages at random. The message becomes part of a response, which must be the same
// when a run or a recording is replayed.
std::string without_random_spaces(const std::string& message) {
  std::string collapsed;
  for (const char c : message) {
    if (c != ' ' || !collapsed.ends_with(' ')) collapsed += c;
  }
  return collapsed.starts_with("invalid JSON") ? collapsed : message;
}

std::string too_deep_text() {
  return "it nests more than " + std::to_string(kMessageDepthMax) + " messages, or more than " + std::to_string(kAnyDepthMax) +
         " of the type Any";
}

// Returns the position of the quote that ends the string, or the size of the text. Protobuf also accepts single quotes.
std::size_t closing_quote(std::string_view json, std::size_t opening) {
  for (std::size_t at = opening + 1; at < json.size(); ++at) {
    if (json[at] == json[opening]) return at;
    if (json[at] == '\\') ++at;
  }
  return json.size();
}

// Whether the text between the quotes may be "@type". Each of its characters may be written as an escape of six bytes.
bool is_type_key(std::string_view text) {
  constexpr std::string_view kKey = "@type";
  return text == kKey || (text.size() <= 6 * kKey.size() && text.find("\\u00") != std::string_view::npos);
}

// Returns why protobuf must not parse the text, or an empty string. Protobuf 3.21 does not limit the nesting of lists. It also keeps all
// that precedes the "@type" of an Any in a form that is many times larger, once more for each Any around it.
std::string check_json_cost(std::string_view json) {
  std::vector<std::size_t> openings;  // the positions of the objects and lists that are open
  std::size_t reread_bytes = 0;
  for (std::size_t at = 0; at < json.size(); ++at) {
    const char c = json[at];
    if (c == '{' || c == '[') {
      openings.push_back(at);
      if (openings.size() > kJsonDepthMax) return too_deep_text();
    } else if ((c == '}' || c == ']') && !openings.empty()) {
      openings.pop_back();
    } else if (c == '"' || c == '\'') {
      const std::size_t end = closing_quote(json, at);
      const std::string_view text = json.substr(at + 1, end - at - 1);
      const bool is_key = end < json.size() && !openings.empty() && without_blanks_before(json.substr(end + 1)).starts_with(':');
      if (is_key && is_type_key(text)) reread_bytes += at - openings.back();
      at = end;
    }
  }
  if (reread_bytes > json.size() + kRereadJsonBytesMax) return R"(it is too costly to parse; write "@type" first in each Any)";
  return {};
}

// Protobuf 3.21 writes a default value for each unset field outside a oneof, although a proto2 field then appears to be set. So each field
// with presence becomes part of a oneof, as protoc does it for an optional field of proto3.
void mark_presence(const google::protobuf::Descriptor& descriptor, google::protobuf::Type& type) {
  if (descriptor.map_key() != nullptr) return;
  for (google::protobuf::Field& field : *type.mutable_fields()) {
    if (field.oneof_index() != 0 || !descriptor.FindFieldByNumber(field.number())->has_presence()) continue;
    type.add_oneofs("_" + field.name());
    field.set_oneof_index(type.oneofs_size());  // counted from 1
  }
}

#if GOOGLE_PROTOBUF_VERSION < 4022000
// This protobuf has no JSON for groups and extensions. It skips unknown fields, but would take a group's fields for those of the message.
void adapt_proto2_fields(const google::protobuf::Descriptor& /*descriptor*/, google::protobuf::Type& type) {
  auto& fields = *type.mutable_fields();
  const auto is_group = [](const google::protobuf::Field& field) { return field.kind() == google::protobuf::Field::TYPE_GROUP; };
  fields.erase(std::remove_if(fields.begin(), fields.end(), is_group), fields.end());
}
#else
// This protobuf has JSON for extensions, but its resolver does not list them.
void adapt_proto2_fields(const google::protobuf::Descriptor& descriptor, google::protobuf::Type& type) {
  std::vector<const google::protobuf::FieldDescriptor*> extensions;
  DescriptorPool::generated_pool()->FindAllExtensions(&descriptor, &extensions);
  for (const google::protobuf::FieldDescriptor* const extension : extensions) {
    google::protobuf::Field& field = *type.add_fields();
    field.set_number(extension->number());
    field.set_name(extension->full_name());
    field.set_json_name("[" + field.name() + "]");
    field.set_kind(static_cast<google::protobuf::Field::Kind>(extension->type()));
    field.set_cardinality(extension->is_repeated() ? google::protobuf::Field::CARDINALITY_REPEATED
                                                   : google::protobuf::Field::CARDINALITY_OPTIONAL);
    if (extension->message_type() != nullptr) field.set_type_url(type_url(extension->message_type()->full_name()));
    if (extension->enum_type() != nullptr) field.set_type_url(type_url(extension->enum_type()->full_name()));
    type.add_oneofs("_" + field.name());
    field.set_oneof_index(type.oneofs_size());
  }
}
#endif

// Describes the generated types to protobuf's printer.
class PrintedTypes final : public TypeResolver {
 public:
  // The type differs between protobuf's releases.
  using Status = decltype(std::declval<TypeResolver&>().ResolveEnumType("", nullptr));

  Status ResolveMessageType(const std::string& url, google::protobuf::Type* type) override {
    Status status = generated_->ResolveMessageType(url, type);
    if (!status.ok()) return status;
    const google::protobuf::Descriptor& descriptor = *DescriptorPool::generated_pool()->FindMessageTypeByName(type->name());
    mark_presence(descriptor, *type);
    adapt_proto2_fields(descriptor, *type);
    return status;
  }
  Status ResolveEnumType(const std::string& url, google::protobuf::Enum* type) override { return generated_->ResolveEnumType(url, type); }

 private:
  const std::unique_ptr<TypeResolver> generated_{
      google::protobuf::util::NewTypeResolverForDescriptorPool(std::string(kTypeUrlPrefix), DescriptorPool::generated_pool())};
};

// Protobuf 26 renamed the option.
template <typename Options>
void print_default_values(Options& options) {
  if constexpr (requires { options.always_print_fields_with_no_presence; }) options.always_print_fields_with_no_presence = true;
  else options.always_print_primitive_fields = true;
}

}  // namespace

base::Result<std::string> from_standard_json(const google::protobuf::Descriptor& type, std::string_view json) {
  const auto invalid = [&type](const std::string& why) {
    return base::fail(base::Code::invalid, "the body is not a " + std::string(type.full_name()) + " in JSON: " + base::to_valid_utf8(why));
  };
  if (without_blanks_before(json).empty()) return std::string();
  if (const std::string why = check_json_cost(json); !why.empty()) return invalid(why);
  const std::unique_ptr<google::protobuf::Message> message = new_message(type);
  const auto status = google::protobuf::util::JsonStringToMessage({json.data(), json.size()}, message.get());
  if (!status.ok()) return invalid(without_random_spaces(std::string(status.message())));
  std::string bytes = message->SerializeAsString();
  // Otherwise a client could store what it cannot read back.
  if (NestingCheck::of(type, bytes) == Nesting::too_deep) return invalid(too_deep_text());
  return bytes;
}

base::Result<std::string> to_standard_json(const google::protobuf::Descriptor& type, std::string_view message) {
  const auto invalid = [&type](const std::string& why) {
    return base::fail(base::Code::invalid,
                      "the " + std::string(type.full_name()) + " cannot be written as JSON: " + base::to_valid_utf8(why));
  };
  if (!parse(*new_message(type), message)) return invalid("a string field may not be UTF-8, or a required field may be missing");
  const Nesting nesting = NestingCheck::of(type, message);
  if (nesting == Nesting::too_deep) return invalid(too_deep_text() + "; call the method with gRPC");
  if (nesting == Nesting::malformed) return invalid("the value of an Any is malformed; call the method with gRPC");

  // Printing the bytes keeps the order of map entries, which in a parsed message differs from one process to the next.
  PrintedTypes resolver;
  google::protobuf::util::JsonPrintOptions options;
  print_default_values(options);
  std::string json;
  const auto status =
      google::protobuf::util::BinaryToJsonString(&resolver, type_url(type.full_name()), std::string(message), &json, options);
  if (!status.ok()) return invalid(without_random_spaces(std::string(status.message())) + "; call the method with gRPC");
  if (json.empty()) json = "null";  // Protobuf writes nothing for a Value without a kind.
  return json + "\n";
}

}  // namespace node
