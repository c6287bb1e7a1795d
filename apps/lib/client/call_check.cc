#include "apps/lib/client/call_check.h"

#include <google/protobuf/descriptor.h>

#include <limits>

#include "core/service/protocol.h"

namespace client::inline lockstep_internal {

lockstep::Error client_error(lockstep::Code code, const std::string& text) {
  return {code, service::failure(rpc::StatusCode::unknown, text).message};
}

lockstep::Error bad_use(const std::string& text) { return client_error(lockstep::Code::invalid_argument, text); }

std::optional<lockstep::Error> check_method(const std::string& name, const std::string& method_name,
                                            const google::protobuf::Message& request, const google::protobuf::Message& response,
                                            bool is_stream) {
  const google::protobuf::ServiceDescriptor* const service = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
  if (service == nullptr) {
    return bad_use("this program has no service \"" + name + "\"; give the name with its package, and link the code from its .proto file");
  }
  const google::protobuf::MethodDescriptor* const method = service->FindMethodByName(method_name);
  if (method == nullptr) {
    std::string names;
    for (int i = 0; i < service->method_count(); ++i) names += (i == 0 ? "" : ", ") + std::string(service->method(i)->name());
    return bad_use(name + " has no method \"" + method_name + "\"; its methods are " + names);
  }
  const std::string label = name + "/" + method_name;
  if (method->client_streaming()) return bad_use(label + " takes a stream of requests, which this client cannot send");
  if (method->server_streaming() != is_stream) return bad_use(label + (is_stream ? " is unary; use call()" : " streams; use stream()"));
  if (method->input_type()->full_name() != request.GetTypeName())
    return bad_use(label + " takes a " + std::string(method->input_type()->full_name()) + ", not a " + std::string(request.GetTypeName()));
  if (method->output_type()->full_name() != response.GetTypeName())
    return bad_use(label + " returns a " + std::string(method->output_type()->full_name()) + ", not a " +
                   std::string(response.GetTypeName()));
  if (!request.IsInitialized()) return bad_use("the request lacks required fields: " + request.InitializationErrorString());
  if (request.ByteSizeLong() > std::numeric_limits<int>::max()) return bad_use("the request is larger than 2 GiB");
  return std::nullopt;
}

}  // namespace client
