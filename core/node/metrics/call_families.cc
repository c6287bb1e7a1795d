#include <google/protobuf/descriptor.h>

#include <numeric>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/metrics/families.h"
#include "core/rpc/status.h"

namespace node::inline lockstep_internal {

namespace {

// Returns the code's name as grpc-go spells it, such as `DeadlineExceeded` or `OK`.
std::string code_name(rpc::StatusCode code) {
  if (code == rpc::StatusCode::ok) return "OK";
  std::string name;
  bool is_first = true;
  for (const char c : rpc::to_text(code)) {
    if (c != '_') name.push_back(is_first ? c : static_cast<char>(c - 'A' + 'a'));
    is_first = c == '_';
  }
  return code == rpc::StatusCode::cancelled ? "Canceled" : name;
}

// The grpc_type label of a method such as `/etcdserverpb.KV/Range`. nullopt for services other than etcd's and gRPC's own.
std::optional<std::string_view> type_of(std::string_view service, std::string_view method) {
  if (service == "grpc.health.v1.Health") return method == "Watch" ? "server_stream" : "unary";
  const std::string name = std::string(service) + "." + std::string(method);
  const google::protobuf::MethodDescriptor* const known = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(name);
  if (known == nullptr) return std::nullopt;
  if (known->client_streaming()) return known->server_streaming() ? "bidi_stream" : "client_stream";
  return known->server_streaming() ? "server_stream" : "unary";
}

// etcd registers these two services late, so their counters do not start at zero but appear on first use.
bool is_counted_from_first(std::string_view service) { return !service.starts_with("v3lockpb.") && !service.starts_with("v3electionpb."); }

}  // namespace

void add_call_families(MetricsText& text, const Context& context, const rpc::Server& server) {
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
  server.each_call([&](std::string_view path, const rpc::CallCounts& counts) {
    received += counts.received_bytes;
    sent += counts.sent_bytes;
    const std::string_view service = path.substr(1, path.find('/', 1) - 1);
    const std::string_view method = path.substr(service.size() + 2);
    const std::optional<std::string_view> type = type_of(service, method);
    if (!type || (counts.started == 0 && !is_counted_from_first(service))) return;
    MetricLabels labels = {{"grpc_method", std::string(method)}, {"grpc_service", std::string(service)}, {"grpc_type", std::string(*type)}};
    text.counter("grpc_server_started_total", "RPCs started on the server.", counts.started, labels);
    // Like etcd, count the end of a client's stream as a received message, and the error of a unary call as a sent one.
    const std::uint64_t ended = std::accumulate(counts.handled.begin(), counts.handled.end(), std::uint64_t{0});
    text.counter("grpc_server_msg_received_total", "gRPC messages received from clients.",
                 counts.received + (type == "bidi_stream" ? ended : 0), labels);
    text.counter("grpc_server_msg_sent_total", "gRPC messages sent to clients.", type == "unary" ? ended : counts.sent, labels);
    if (context.config.times_calls)
      text.times("grpc_server_handling_seconds", "Latency of RPCs handled by the server.", counts.times, labels);
    labels.insert(labels.begin(), {"grpc_code", ""});
    for (std::size_t code = 0; code < counts.handled.size(); ++code) {
      if (counts.handled[code] == 0) continue;
      labels.front().second = code_name(static_cast<rpc::StatusCode>(code));
      text.counter("grpc_server_handled_total", "RPCs completed on the server, by status code.", counts.handled[code], labels);
    }
  });
  text.counter("etcd_network_client_grpc_received_bytes_total", "Bytes of gRPC messages received from clients.", received);
  text.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes of gRPC messages sent to clients.", sent);
}

}  // namespace node
