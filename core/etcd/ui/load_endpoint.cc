#include "core/etcd/ui/load_endpoint.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "core/etcd/errors.h"
#include "core/etcd/measures.h"
#include "core/etcd/tracing/key_groups.h"
#include "core/node/gateway/gateway_caller.h"
#include "core/node/gateway/gateway_response.h"
#include "core/node/ui/json_endpoint.h"
#include "core/rpc/base64.h"

namespace etcd::inline lockstep_internal {
namespace {

constexpr std::size_t kRequestsShown = 20;
constexpr std::size_t kStreamsShown = 10;

std::int64_t in_milliseconds(base::Duration duration) { return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count(); }

nlohmann::json busy_groups(const BusyGroups& groups, const Access& access) {
  nlohmann::json list = nlohmann::json::array();
  for (const BusyGroups::Level& level : groups.levels()) {
    for (const auto& [name, requests] : level) {
      if (access.reads(name, end_of_group(name))) continue;
      list.push_back({{"name", rpc::base64_encode(name)}, {"requests", requests.all}, {"writes", requests.writes}});
    }
  }
  return list;
}

nlohmann::json slowest_requests(node::SlowestRequests& requests, base::Instant now, bool is_root) {
  nlohmann::json list = nlohmann::json::array();
  for (const node::SlowRequest* const one : requests.all(now)) {
    if (list.size() == kRequestsShown) break;
    list.push_back({{"milliseconds_ago", in_milliseconds(now - one->ended)},
                    {"microseconds", std::chrono::duration_cast<std::chrono::microseconds>(one->took).count()},
                    {"method", one->method},
                    {"content", is_root ? one->content : std::string()},
                    {"steps", one->steps},
                    {"failure", one->failure},
                    {"others", one->others}});
  }
  return list;
}

nlohmann::json lagging_streams(const std::vector<LaggingStream>& streams) {
  nlohmann::json list = nlohmann::json::array();
  for (const LaggingStream& one : streams) {
    list.push_back({{"client", one.client},
                    {"watchers", one.watchers},
                    {"behind", one.behind},
                    {"revisions", one.revisions},
                    {"key", rpc::base64_encode(one.key)}});
  }
  return list;
}

}  // namespace

void LoadEndpoint::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  node::GatewayCaller caller;
  caller.begin(call, std::nullopt);
  const std::expected<Access, ErrorId> access = context_.callers.access_without_waiting(caller);
  if (const Refusal refused = access ? access->as_any_user() : access.error())
    return call.respond(node::gateway_error(to_status(*refused)));
  const bool is_root = !access->as_admin();
  const io::Measures& measures = context_.world.observer.measures();
  nlohmann::json page;
  page["is_root"] = is_root;
  page["requests"] = requests_.groups().total().all;
  page["groups"] = busy_groups(requests_.groups(), *access);
  page["slowest"] = slowest_requests(requests_.slowest(), context_.world.clock.now(), is_root);
  page["watchers"] = measures.of(measure::kWatchers);
  page["watchers_behind"] = measures.of(measure::kWatchers) - measures.of(measure::kSyncedWatchers);
  page["streams"] = is_root ? lagging_streams(watchers_.lagging(kStreamsShown)) : nlohmann::json::array();
  call.respond(node::json_page(page));
}

}  // namespace etcd
