#include "core/node/gateway/standard_json.h"

#include <google/protobuf/message.h>
#include <google/protobuf/stubs/common.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/node/gateway/json_form.h"
#include "core/node/gateway/json_syntax.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::DescriptorPool;
using google::protobuf::util::TypeResolver;

constexpr std::string_view kTypeUrlPrefix = "type.googleapis.com";
constexpr int kAlwaysPrintedDepth = 60;  // protobuf 3.21 prints 64 levels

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
    // An Any may have another prefix.
    Status status = generated_->ResolveMessageType(type_url(url.substr(url.rfind('/') + 1)), type);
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

std::unexpected<base::Error> json_refusal(const std::string& why) { return base::fail(base::Code::invalid, base::to_valid_utf8(why)); }

base::Result<std::string> printed_json(const google::protobuf::Descriptor& type, std::string_view bytes, bool with_defaults) {
  // Printing the bytes keeps the order of map entries, which in a parsed message differs from one process to the next.
  PrintedTypes resolver;
  google::protobuf::util::JsonPrintOptions options;
  if (with_defaults) print_default_values(options);
  std::string json;
  const auto status = google::protobuf::util::BinaryToJsonString(&resolver, type_url(type.full_name()), std::string(bytes), &json, options);
  if (!status.ok()) return json_refusal(without_random_spaces(std::string(status.message())));
  if (json.empty()) json = "null";  // Protobuf writes nothing for a Value without a kind.
  return json + "\n";
}

bool parse_partial(google::protobuf::Message& message, std::string_view bytes) {
  return bytes.size() <= INT_MAX && message.ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

}  // namespace

base::Result<std::string> from_standard_json(const google::protobuf::Descriptor& type, const JsonValue& json, JsonSource source) {
  const base::Result<JsonMessage> read = read_json_message(type, json, source);
  if (!read) return json_refusal(read.error().detail);

  // Otherwise a client could store what it cannot read back.
  if (const std::string fault = fault_in_json_form(type, read->bytes); !fault.empty()) return json_refusal(fault);
  if (read->depth > kAlwaysPrintedDepth && !printed_json(type, read->bytes, false))
    return json_refusal("it nests more messages than this program's protobuf can print; use gRPC");

  const std::unique_ptr<google::protobuf::Message> message = new_message(type);
  if (!parse_partial(*message, read->bytes)) return json_refusal(too_deep_for_json());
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
  const std::unique_ptr<google::protobuf::Message> parsed = new_message(type);
  if (!parse_partial(*parsed, message)) {
    const std::string fault = fault_in_json_form(type, message);
    return json_refusal(fault.empty() ? "it is malformed" : fault);
  }
  if (!parsed->IsInitialized()) return json_refusal("it lacks a required field");
  return fields_to_standard_json(type, message);
}

base::Result<std::string> fields_to_standard_json(const google::protobuf::Descriptor& type, std::string_view fields) {
  if (const std::string fault = fault_in_json_form(type, fields); !fault.empty()) return json_refusal(fault);

  return printed_json(type, fields, true);
}

}  // namespace node
