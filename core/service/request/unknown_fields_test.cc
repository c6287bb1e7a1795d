#include "core/service/request/unknown_fields.h"

#include <doctest/doctest.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/unknown_field_set.h>

#include <cstddef>

#include "lockstep/encoding.h"

namespace service::testing {
namespace {

// `part` is `whole`, or a message within it.
void expect_discarded(google::protobuf::Message& whole, google::protobuf::Message& part) {
  const std::size_t size = whole.ByteSizeLong();
  part.GetReflection()->MutableUnknownFields(&part)->AddVarint(999, 1);
  REQUIRE_GT(whole.ByteSizeLong(), size);
  discard_unknown_fields(whole, lockstep::detail::reflection_if_flat(whole));
  CHECK_EQ(whole.ByteSizeLong(), size);
}

TEST_CASE("an unknown field is discarded wherever it is in a request") {
  google::protobuf::FileDescriptorProto file;
  google::protobuf::DescriptorProto& type = *file.add_message_type();
  type.add_reserved_range()->set_start(1);
  google::protobuf::DescriptorProto::ReservedRange& range = *type.add_reserved_range();

  SUBCASE("in a flat request") { expect_discarded(range, range); }
  SUBCASE("in any other request") { expect_discarded(file, file); }
  SUBCASE("in a single message") { expect_discarded(file, *file.mutable_source_code_info()); }
  SUBCASE("in the last of several flat messages") { expect_discarded(file, range); }
  SUBCASE("in the last of several other messages") { expect_discarded(file, *file.add_message_type()); }
  SUBCASE("below a message that may have extensions") { expect_discarded(file, *file.mutable_options()->add_uninterpreted_option()); }
  SUBCASE("in a case of a oneof") {
    google::protobuf::Value value;
    expect_discarded(value, *value.mutable_list_value());
  }
  SUBCASE("in the value of a map") {
    google::protobuf::Struct object;
    expect_discarded(object, (*object.mutable_fields())["key"]);
  }
}

}  // namespace
}  // namespace service::testing
