#include "core/node/gateway/json_gateway.h"

#include <utility>

#include "core/node/gateway/gateway_response.h"

namespace node::inline lockstep_internal {
namespace {
constexpr std::string_view kFolders[] = {"/v3/", "/v3beta/"};
}

JsonGateway::JsonGateway(Context& context, const rpc::Server& server, std::span<const GatewayRoute> routes, GatewayStyle style)
    : context_{context, server.options(), style} {
  for (const GatewayRoute& route : routes) {
    Target target{method_of(route), nullptr, nullptr, nullptr};
    target.unary = server.find_unary(target.method.rpc_path);
    target.stream = server.find_stream(target.method.rpc_path);
    target.counts = server.counts_of(target.method.rpc_path);
    targets_.emplace(route.path, std::move(target));
  }
}

void JsonGateway::add_to(rpc::Server& server) {
  for (const std::string_view folder : kFolders) server.add_http(folder, *this);
}

const JsonGateway::Target* JsonGateway::find(const rpc::HttpRequest& request) const {
  const std::string_view path = std::string_view(request.path).substr(request.path.find('/', 1) + 1);
  const auto found = targets_.find(path);
  return found == targets_.end() ? nullptr : &found->second;
}

void JsonGateway::handle(rpc::HttpCall& call) {
  if (!rpc::wants_web_socket(call.request())) return answer(call);
  WebSocketCall::Gateway& gateway = *this;
  sockets_.take(gateway, sockets_, context_.options.http.body_bytes_max).start(call);
}

JsonStream* JsonGateway::open_stream(rpc::HttpCall& call) {
  const Target* const target = find(call.request());
  if (target == nullptr || target->stream == nullptr || !target->method.descriptor->client_streaming()) return nullptr;
  JsonStream& stream = streams_.take(context_, streams_);
  stream.open(call, target->method, *target->stream, *target->counts);
  return &stream;
}

void JsonGateway::answer(rpc::HttpCall& call) {
  const rpc::HttpRequest& request = call.request();
  const Target* const found = find(request);
  if (found == nullptr) return call.respond(gateway_error({rpc::StatusCode::not_found, "Not Found"}));
  if (request.method != "POST") return call.respond(gateway_error({rpc::StatusCode::unimplemented, "Method Not Allowed"}));
  const Target& target = *found;
  if (target.unary != nullptr) return calls_.take(context_, calls_).start(call, target.method, *target.unary, *target.counts);
  if (target.stream != nullptr) return streams_.take(context_, streams_).start(call, target.method, *target.stream, *target.counts);
  call.respond(gateway_error({rpc::StatusCode::unimplemented, "unknown method " + std::string(target.method.descriptor->name())}));
}

}  // namespace node
