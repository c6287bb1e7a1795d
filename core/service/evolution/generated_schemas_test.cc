// Checks the comparison and the check of rows against protobuf's own parser, and against the real encodings of keys.
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/peer/protobuf_log.h"
#include "core/service/evolution/comparison.h"
#include "core/service/evolution/row_check.h"
#include "property_tests/property.h"

namespace service::inline lockstep_internal {

namespace generated {

using google::protobuf::FieldDescriptor;
using google::protobuf::FieldDescriptorProto;
using google::protobuf::FileDescriptorProto;
using google::protobuf::Message;

struct EmptyService : lockstep::Service {
  EmptyService() : Service("S") {}
};

StoredSchema schema_with(Shape (*value_shape)()) {
  const Schema schema(std::make_unique<EmptyService>());
  schema.definition().tables.push_back({.name = "t", .value_shape = value_shape});
  return declared_schema(schema);
}

int below(int end) { return *rc::gen::resize(100, rc::gen::inRange(0, end)); }

// --- keys ---------------------------------------------------------------------------------------------

enum class Narrow : std::int8_t {};
enum class NarrowUnsigned : std::uint8_t {};
enum class Wide : std::int64_t {};

template <typename T>
T extreme(bool is_high) {
  if constexpr (std::is_same_v<T, std::string>) return is_high ? std::string("a\0b", 3) : "";
  else if constexpr (std::is_enum_v<T>) return T{extreme<std::underlying_type_t<T>>(is_high)};
  else if constexpr (std::integral<T>) return is_high ? std::numeric_limits<T>::max() : std::numeric_limits<T>::min();
  else if constexpr (requires { T::max(); }) return is_high ? T::max() : T::min();
  else return {extreme<typename T::first_type>(is_high), extreme<typename T::second_type>(!is_high)};
}

template <typename T>
std::string meaning_of(std::string_view bytes) {
  T value{};
  if (!lockstep::detail::decode(bytes, value) || lockstep::detail::encode(value) != bytes) return "unreadable";
  if constexpr (requires { value.count(); }) return std::to_string(std::chrono::duration<long double>(value).count());
  else return lockstep::detail::value_text(value);
}

struct KeyType {
  StoredSchema schema;
  std::vector<std::string> rows;
  std::string (*meaning)(std::string_view bytes);
};

template <typename... T>
std::vector<KeyType> key_types() {
  using lockstep::detail::encode;
  return {{schema_with(lockstep::detail::shape_of<T>), {encode(extreme<T>(false)), encode(extreme<T>(true))}, meaning_of<T>}...};
}

TEST_CASE("if the comparison accepts a pair of key types, the second reads the keys of the first") {
  using std::chrono::duration;
  const std::vector<KeyType> types =
      key_types<bool, std::int8_t, std::uint8_t, std::int32_t, std::uint32_t, std::int64_t, std::uint64_t, Narrow, NarrowUnsigned, Wide,
                std::string, std::chrono::seconds, std::chrono::milliseconds, duration<std::int32_t>, duration<std::uint32_t>,
                duration<int, std::ratio<1, 7>>, std::pair<std::string, int>, std::pair<std::string, std::int64_t>,
                std::pair<int, std::string>>();
  std::size_t accepted = 0;
  for (const KeyType& first : types) {
    for (const KeyType& second : types) {
      if (!breaking_changes(first.schema, second.schema).empty()) continue;
      ++accepted;
      for (const std::string& row : first.rows) CHECK_EQ(second.meaning(row), first.meaning(row));
    }
  }
  CHECK_EQ(accepted, types.size() + 9);  // each type itself, and the widenings
}

// --- messages -----------------------------------------------------------------------------------------

constexpr int kFieldNumbers = 4;
constexpr int kMessages = 2;

// Adds or removes a field, or changes one of its properties. The result may be no valid file.
void mutate(FileDescriptorProto& file) {
  if (below(30) == 0) return file.set_syntax(file.syntax() == "proto3" ? "proto2" : "proto3");
  auto& fields = *file.mutable_message_type(below(kMessages))->mutable_field();
  const int number = 1 + below(kFieldNumbers);
  const auto found = std::find_if(fields.begin(), fields.end(), [number](const auto& one) { return one.number() == number; });
  const bool is_new = found == fields.end();
  const int choice = below(6);
  if (!is_new && choice < 3) return static_cast<void>(fields.erase(found));

  FieldDescriptorProto& field = is_new ? *fields.Add() : *found;
  field.set_number(number);
  field.set_name("f" + std::to_string(number) + "x" + std::to_string(below(2)));
  if (choice == 3) field.set_label(static_cast<FieldDescriptorProto::Label>(1 + below(3)));
  if (choice == 4) field.set_oneof_index(below(2));
  if (!is_new && choice != 5) return;
  using Proto = FieldDescriptorProto;
  field.set_type(*rc::gen::element(Proto::TYPE_INT32, Proto::TYPE_SINT32, Proto::TYPE_SFIXED32, Proto::TYPE_INT64, Proto::TYPE_STRING,
                                   Proto::TYPE_BYTES, Proto::TYPE_MESSAGE, Proto::TYPE_MESSAGE));
  field.clear_type_name();
  if (field.type() == Proto::TYPE_MESSAGE) field.set_type_name(".M" + std::to_string(below(kMessages)));
}

struct Build {
  explicit Build(FileDescriptorProto file) {
    // A oneof must have fields, and they must be adjacent.
    for (google::protobuf::DescriptorProto& message : *file.mutable_message_type()) {
      const auto oneof_of = [](const FieldDescriptorProto& field) { return field.has_oneof_index() ? field.oneof_index() : -1; };
      auto& fields = *message.mutable_field();
      std::sort(fields.pointer_begin(), fields.pointer_end(),
                [&](const auto* one, const auto* other) { return oneof_of(*one) < oneof_of(*other); });
      int last = -1;
      for (FieldDescriptorProto& field : fields) {
        if (std::exchange(last, oneof_of(field)) != oneof_of(field)) message.add_oneof_decl()->set_name("o" + std::to_string(last));
        if (last >= 0) field.set_oneof_index(message.oneof_decl_size() - 1);
      }
    }
    const google::protobuf::FileDescriptor* const built = pool.BuildFile(file);
    if (built == nullptr) return;
    static const Message* described = nullptr;
    described = prototype = factory.GetPrototype(built->message_type(0));
    schema = schema_with([] { return Shape{.kind = Shape::Kind::message, .prototype = described}; });
  }

  google::protobuf::DescriptorPool pool;
  google::protobuf::DynamicMessageFactory factory;
  const Message* prototype = nullptr;  // null: the file is invalid
  StoredSchema schema;
};

void fill(Message& message, int depth) {
  const google::protobuf::Reflection& access = *message.GetReflection();
  for (int i = 0; i < 2 * message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* const field = message.GetDescriptor()->field(i / 2);
    const bool adds = field->is_repeated();
    if (below(3) == 0) continue;
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_INT32) {
      adds ? access.AddInt32(&message, field, below(5) - 2) : access.SetInt32(&message, field, below(5) - 2);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_INT64) {
      adds ? access.AddInt64(&message, field, INT64_MAX) : access.SetInt64(&message, field, INT64_MIN);
    } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      const auto text = *rc::gen::element<std::string>("", "a", "more than eight", "caf\xc3\xa9", "eight letters \xc3", "\xed\xa0\x80");
      adds ? access.AddString(&message, field, text) : access.SetString(&message, field, text);
    } else if (depth < 2) {
      fill(adds ? *access.AddMessage(&message, field) : *access.MutableMessage(&message, field), depth + 1);
    }
  }
}

// The values of the fields whose numbers the other type has too.
std::string shared_values(const Message& message, const google::protobuf::Descriptor* other) {
  const google::protobuf::Reflection& access = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  access.ListFields(message, &fields);
  std::string text;
  for (const FieldDescriptor* const field : fields) {
    const FieldDescriptor* const twin = other != nullptr ? other->FindFieldByNumber(field->number()) : nullptr;
    for (int i = 0; twin != nullptr && i < (field->is_repeated() ? access.FieldSize(message, field) : 1); ++i) {
      std::string value;
      if (field->message_type() == nullptr)
        google::protobuf::TextFormat::PrintFieldValueToString(message, field, field->is_repeated() ? i : -1, &value);
      else
        value = shared_values(field->is_repeated() ? access.GetRepeatedMessage(message, field, i) : access.GetMessage(message, field),
                              twin->message_type());
      text += std::to_string(field->number()) + "{" + value + "}";
    }
  }
  return text;
}

PROPERTY("a build that the comparison accepts reads the rows of all earlier builds as they were written") {
  const peer::ProtobufLogSilencer silencer;
  std::size_t accepted = 0;
  std::size_t refused = 0;
  CHECK(rc::check([&] {
    FileDescriptorProto file;
    file.set_name("generated.proto");
    file.set_syntax(below(2) == 0 ? "proto2" : "proto3");
    for (int i = 0; i < kMessages; ++i) file.add_message_type()->set_name("M" + std::to_string(i));

    StoredSchema stored{"S"};
    std::vector<StoredSchema> history;
    std::list<Build> builds;
    std::vector<std::unique_ptr<Message>> rows;
    for (int attempt = 0; attempt < 30; ++attempt) {
      FileDescriptorProto changed = file;
      for (int count = stored.generation == 0 ? 6 : 1; count > 0; --count) mutate(changed);
      Build& build = builds.emplace_back(changed);
      build.schema.version = stored.version + static_cast<std::uint32_t>(below(2));
      if (build.prototype == nullptr) continue;
      const bool fits = breaking_changes(stored, build.schema).empty();
      ++(fits ? accepted : refused);
      if (!fits) continue;

      file = changed;
      stored = parse_schema(to_text(merge_schemas(stored, build.schema, build.schema.version))).value();
      // A member that joins meets all of them in the log.
      history.push_back(stored);
      for (const StoredSchema& earlier : history) RC_ASSERT(breaking_changes(earlier, build.schema, SchemaAge::any).empty());
      const std::unique_ptr<Message> read(build.prototype->New());
      for (const std::unique_ptr<Message>& row : rows) {
        RC_ASSERT(read->ParseFromString(row->SerializePartialAsString()));
        RC_ASSERT(shared_values(*read, row->GetDescriptor()) == shared_values(*row, read->GetDescriptor()));
      }

      std::unique_ptr<Message> row(build.prototype->New());
      fill(*row, 0);
      const std::string bytes = row->SerializePartialAsString();
      const bool is_stored = RowCheck(stored, {"t"}).fault_in(0, bytes).empty();
      RC_ASSERT(is_stored == read->ParseFromString(bytes));
      if (is_stored) rows.push_back(std::move(row));
    }
  }));
  CHECK_GT(accepted, 100);
  CHECK_GT(refused, 100);
}

TEST_CASE("a `reserved` number permits the move of its field, and does not change the schema's hash") {
  FileDescriptorProto file;
  file.set_name("generated.proto");
  google::protobuf::DescriptorProto& message = *file.add_message_type();
  message.set_name("M0");
  FieldDescriptorProto& field = *message.add_field();
  field.set_name("credit");
  field.set_type(FieldDescriptorProto::TYPE_INT64);
  field.set_number(2);
  const Build first(file);
  field.set_number(3);
  const Build moved(file);
  message.add_reserved_range()->set_start(2);
  message.mutable_reserved_range(0)->set_end(3);
  const Build reserving(file);

  CHECK_EQ(breaking_changes(first.schema, moved.schema).size(), 1);
  CHECK(breaking_changes(first.schema, reserving.schema).empty());
  CHECK_EQ(reserving.schema.hash(), moved.schema.hash());
}

TEST_CASE("a row may be nested exactly as deeply as protobuf reads") {
  const RowCheck check(schema_with(lockstep::detail::shape_of<google::protobuf::Value>), {"t"});
  for (const int maps : {0, 1, 2, 33}) {
    google::protobuf::Value row;
    google::protobuf::Value* inner = &row;
    for (int level = 0; level < 55; ++level) {
      inner = level < maps ? &(*inner->mutable_struct_value()->mutable_fields())["key"] : inner->mutable_list_value()->add_values();
      const std::string bytes = row.SerializeAsString();
      CHECK_EQ(check.fault_in(0, bytes).empty(), google::protobuf::Value().ParseFromString(bytes));
    }
  }
}

}  // namespace generated

}  // namespace service
