#include "core/service/reflection/standard_services.h"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>
#include <string>

#include "core/base/assert.h"

namespace service::inline lockstep_internal {

namespace {

// These are FileDescriptorProtos in protobuf's text format. They have the methods that a member serves.

constexpr const char* kHealthFile = R"(
message_type {
  name: "HealthCheckRequest"
  field { number: 1 name: "service" type: TYPE_STRING }
}
message_type {
  name: "HealthCheckResponse"
  field { number: 1 name: "status" type_name: "ServingStatus" }
  enum_type {
    name: "ServingStatus"
    value { number: 0 name: "UNKNOWN" }
    value { number: 1 name: "SERVING" }
    value { number: 2 name: "NOT_SERVING" }
    value { number: 3 name: "SERVICE_UNKNOWN" }
  }
}
service {
  name: "Health"
  method { name: "Check" input_type: "HealthCheckRequest" output_type: "HealthCheckResponse" }
  method { name: "Watch" input_type: "HealthCheckRequest" output_type: "HealthCheckResponse" server_streaming: true }
})";

constexpr const char* kReflectionFile = R"(
message_type {
  name: "ServerReflectionRequest"
  oneof_decl { name: "message_request" }
  field { number: 1 name: "host" type: TYPE_STRING }
  field { number: 3 name: "file_by_filename" type: TYPE_STRING oneof_index: 0 }
  field { number: 4 name: "file_containing_symbol" type: TYPE_STRING oneof_index: 0 }
  field { number: 5 name: "file_containing_extension" type_name: "ExtensionRequest" oneof_index: 0 }
  field { number: 6 name: "all_extension_numbers_of_type" type: TYPE_STRING oneof_index: 0 }
  field { number: 7 name: "list_services" type: TYPE_STRING oneof_index: 0 }
}
message_type {
  name: "ExtensionRequest"
  field { number: 1 name: "containing_type" type: TYPE_STRING }
  field { number: 2 name: "extension_number" type: TYPE_INT32 }
}
message_type {
  name: "ServerReflectionResponse"
  oneof_decl { name: "message_response" }
  field { number: 1 name: "valid_host" type: TYPE_STRING }
  field { number: 2 name: "original_request" type_name: "ServerReflectionRequest" }
  field { number: 4 name: "file_descriptor_response" type_name: "FileDescriptorResponse" oneof_index: 0 }
  field { number: 5 name: "all_extension_numbers_response" type_name: "ExtensionNumberResponse" oneof_index: 0 }
  field { number: 6 name: "list_services_response" type_name: "ListServiceResponse" oneof_index: 0 }
  field { number: 7 name: "error_response" type_name: "ErrorResponse" oneof_index: 0 }
}
message_type {
  name: "FileDescriptorResponse"
  field { number: 1 name: "file_descriptor_proto" label: LABEL_REPEATED type: TYPE_BYTES }
}
message_type {
  name: "ExtensionNumberResponse"
  field { number: 1 name: "base_type_name" type: TYPE_STRING }
  field { number: 2 name: "extension_number" label: LABEL_REPEATED type: TYPE_INT32 }
}
message_type {
  name: "ListServiceResponse"
  field { number: 1 name: "service" label: LABEL_REPEATED type_name: "ServiceResponse" }
}
message_type {
  name: "ServiceResponse"
  field { number: 1 name: "name" type: TYPE_STRING }
}
message_type {
  name: "ErrorResponse"
  field { number: 1 name: "error_code" type: TYPE_INT32 }
  field { number: 2 name: "error_message" type: TYPE_STRING }
}
service {
  name: "ServerReflection"
  method {
    name: "ServerReflectionInfo"
    input_type: "ServerReflectionRequest"
    output_type: "ServerReflectionResponse"
    client_streaming: true
    server_streaming: true
  }
})";

void add_standard_file(google::protobuf::DescriptorPool& pool, const std::string& name, const std::string& package, const char* text) {
  google::protobuf::FileDescriptorProto file;
  const bool is_parsed = google::protobuf::TextFormat::ParseFromString(text, &file);
  ASSERT(is_parsed);
  file.set_name(name);
  file.set_package(package);
  file.set_syntax("proto3");
  const google::protobuf::FileDescriptor* const built = pool.BuildFile(file);
  ASSERT(built != nullptr);
}

}  // namespace

void add_standard_services(google::protobuf::DescriptorPool& pool) {
  add_standard_file(pool, "grpc/health/v1/health.proto", "grpc.health.v1", kHealthFile);
  add_standard_file(pool, "grpc/reflection/v1/reflection.proto", "grpc.reflection.v1", kReflectionFile);
  add_standard_file(pool, "grpc/reflection/v1alpha/reflection.proto", "grpc.reflection.v1alpha", kReflectionFile);
}

}  // namespace service
