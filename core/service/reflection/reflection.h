// core/service/reflection/reflection.h: gRPC server reflection (grpc.reflection.v1 and v1alpha), for clients such as grpcurl.
//
// It describes each service that the server has a method of, if the program has the service's descriptor. Other .proto files that are
// linked into the program stay hidden.
#pragma once

#include <google/protobuf/descriptor.h>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/server.h"
#include "io/budget.h"

namespace lockstep::reflection {
class Response;
}  // namespace lockstep::reflection

namespace service {

class Reflection final : private rpc::StreamHandler {
 public:
  explicit Reflection(io::Budget& budget);
  Reflection(const Reflection&) = delete;
  Reflection& operator=(const Reflection&) = delete;
  // Requires: the server is gone.
  ~Reflection();

  // Services may be added to the server before or after this.
  void add_to(rpc::Server& server);

 private:
  class Stream;

  rpc::StreamReceiver* open(rpc::StreamCall& call) override;
  void find_services();
  // Fills in the rest of a response that has its original_request.
  void respond(lockstep::reflection::Response& response) const;
  void describe(const google::protobuf::FileDescriptor* file, const std::string& wanted, lockstep::reflection::Response& response) const;

  io::Budget& budget_;
  const rpc::Server* server_ = nullptr;
  // Both are empty until the first call.
  std::vector<std::string> services_;
  std::vector<const google::protobuf::FileDescriptor*> files_;  // of the services, with all dependencies
  std::map<std::uint64_t, std::unique_ptr<Stream>> streams_;
  std::uint64_t opened_count_ = 0;
};

}  // namespace service
