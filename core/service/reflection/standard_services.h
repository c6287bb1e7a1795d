// core/service/reflection/standard_services.h: the descriptors of gRPC's health and reflection services.
#pragma once

#include <google/protobuf/descriptor.h>

namespace service::inline lockstep_internal {

// Adds grpc.health.v1, grpc.reflection.v1 and grpc.reflection.v1alpha to an empty pool. They cannot be generated code, because a program
// may also link grpc++'s copies, and protobuf aborts if two generated files declare one name.
void add_standard_services(google::protobuf::DescriptorPool& pool);

}  // namespace service
