// core/service/reflection/reflection.h: gRPC server reflection (grpc.reflection.v1 and v1alpha), for clients such as grpcurl.
//
// It describes each service that the server has a method of, if that is one of gRPC's own or the program has its descriptor. Other .proto
// files that are linked into the program stay hidden.
#pragma once

#include <google/protobuf/descriptor.h>
#include <array>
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

namespace service::inline lockstep_internal {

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
  // `wanted` is the name of a file, or else of a symbol.
  void describe(const std::string& wanted, bool is_file, lockstep::reflection::Response& response) const;
  // Returns the descriptor pools in the order in which they are searched.
  std::array<const google::protobuf::DescriptorPool*, 2> pools() const;

  io::Budget& budget_;
  const rpc::Server* server_ = nullptr;
  // These three are empty until the first call.
  google::protobuf::DescriptorPool standard_pool_;
  std::vector<std::string> services_;
  std::vector<const google::protobuf::FileDescriptor*> files_;  // the services' files, with all dependencies
  std::map<std::uint64_t, std::unique_ptr<Stream>> streams_;
  std::uint64_t opened_count_ = 0;
};

}  // namespace service
