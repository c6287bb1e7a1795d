#include "sim/etcd/metrics/endpoint_oracle.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>

#include "core/node/errors.h"
#include "core/node/version.h"

namespace sim::etcd {

namespace {

using Json = nlohmann::json;

constexpr int kOk = 200;
constexpr int kTooManyRequests = 429;
constexpr int kUnavailable = 503;

std::string_view without_query(std::string_view path) { return path.substr(0, path.find('?')); }

// A member that is short of memory rejects a request before it reaches the endpoint. A response may also end because the member stops.
bool is_turned_away(const EndpointResponse& answer) {
  const bool may_be = answer.status == kTooManyRequests || answer.status == kUnavailable;
  const bool is_stopped = answer.body.find(::etcd::wire_error(::etcd::ErrorId::stopped).text) != std::string_view::npos;
  return may_be && (is_stopped || answer.body.starts_with(std::to_string(answer.status) + " "));
}

// Returns an empty list if the field is absent.
const Json& list_in(const Json& page, const char* name) {
  static const Json kNone = Json::array();
  const auto found = page.find(name);
  return found == page.end() ? kNone : *found;
}

std::string fault_in_version(const Json& page) {
  const std::string server = page.value("etcdserver", "");
  const std::string cluster = page.value("etcdcluster", "");
  if (server != ::etcd::kEtcdVersion) return "the server version is " + server;
  const std::optional<::etcd::Version> version = ::etcd::parse_version(cluster);
  const bool can_be = cluster == "not_decided" || (version && *version <= *::etcd::parse_version(::etcd::kClusterVersion));
  return can_be ? std::string() : "the cluster version is " + cluster;
}

// Checks each line, `[+]name ok` or `[-]name failed: why`, and that the status agrees with them.
std::string fault_in_checks(const EndpointResponse& answer, std::size_t checks) {
  std::size_t lines = 0;
  std::size_t failed = 0;
  std::string_view rest = answer.body;
  while (rest.starts_with("[+]") || rest.starts_with("[-]")) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    const bool is_failed = line.starts_with("[-]");
    if (is_failed != (line.find(" failed: ") != std::string_view::npos)) return "a check both passed and failed: " + std::string(line);
    failed += is_failed ? 1 : 0;
    ++lines;
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  }
  if (lines != checks) return "it names " + std::to_string(lines) + " checks instead of " + std::to_string(checks);
  const bool is_ready = answer.status == kOk && rest == "ok\n";
  return is_ready == (failed == 0) ? std::string() : "its status does not follow from its checks: " + std::string(answer.body);
}

std::string fault_in_columns(const Json& history) {
  constexpr std::string_view kColumns[] = {"milliseconds_ago", "milliseconds",     "writes",        "reads",          "half_of_requests_us",
                                           "most_requests_us", "half_of_syncs_us", "most_syncs_us", "leader_changes", "store_bytes",
                                           "memory_bytes",     "watchers",         "slow_watchers"};
  const std::size_t samples = history.value("milliseconds_ago", Json::array()).size();
  for (const std::string_view name : kColumns) {
    const auto column = history.find(name);
    if (column == history.end()) return "its history lacks " + std::string(name);
    if (column->size() != samples) return "its history has the wrong number of samples for " + std::string(name);
  }
  const auto is_above = [&](const char* one, const char* other, std::size_t at) {
    const Json& left = history[one][at];
    const Json& right = history[other][at];
    return left.is_null() != right.is_null() || (!left.is_null() && left.get<std::int64_t>() > right.get<std::int64_t>());
  };
  for (std::size_t at = 0; at < samples; ++at) {
    if (is_above("half_of_requests_us", "most_requests_us", at)) return "its p50 request latency exceeds its p99";
    if (is_above("half_of_syncs_us", "most_syncs_us", at)) return "its p50 sync latency exceeds its p99";
    if (is_above("slow_watchers", "watchers", at)) return "it has more slow watchers than watchers";
    if (at > 0 && history["milliseconds_ago"][at] > history["milliseconds_ago"][at - 1]) return "its history is not in time order";
  }
  return {};
}

// The content of a KV request is only shown to a caller that has all permissions.
std::string fault_in_slow_request(const Json& request, bool shows_content) {
  const std::string method = request.value("method", "");
  const std::string content = request.value("content", "");
  if (method.empty()) return "a slow request has no method";
  if (request.value("microseconds", 0) < 1000) return "a " + method + " is listed as slow, but took less than a millisecond";
  if (!shows_content) return content.empty() ? std::string() : "it reveals the content of another user's request: " + content;
  const bool is_about_keys = method == "Put" || method == "Range" || method == "DeleteRange";
  const std::string_view begin = is_about_keys ? "key:" : method == "Txn" ? "compare:" : "";
  const bool is_right = content.starts_with(begin) || content == "…";  // a request without a key has nothing to show
  return is_right || (is_about_keys && !request.value("failure", "").empty()) ? std::string()
                                                                              : "a slow " + method + " is described as `" + content + "`";
}

std::string fault_in_load(const Json& page) {
  for (const Json& group : list_in(page, "groups")) {
    if (group.value("writes", 0) > group.value("requests", 0)) return "a key group has more writes than requests";
  }
  if (page.value("watchers_behind", 0) > page.value("watchers", 0)) return "it reports more lagging watchers than watchers";
  const Json* slower = nullptr;
  for (const Json& request : list_in(page, "slowest")) {
    if (std::string fault = fault_in_slow_request(request, page.value("is_root", false)); !fault.empty()) return fault;
    if (slower != nullptr && request["microseconds"] > (*slower)["microseconds"]) return "its slow requests are not in order";
    slower = &request;
  }
  return {};
}

std::string fault_in_sizes(const Json& page) {
  std::string fault;
  const auto count = [](const Json& of, const char* name) { return of.value(name, std::uint64_t{0}); };
  const auto look = [&](const Json& of) {
    if ((count(of, "keys") == 0) != (count(of, "bytes") == 0)) fault = "there are keys without bytes, or bytes without keys: " + of.dump();
    if (count(of, "keys") > count(page, "keys") || count(of, "bytes") > count(page, "bytes"))
      fault = "a key group is larger than the whole keyspace";
  };
  look(page);
  for (const Json& group : list_in(page, "groups")) look(group);
  return fault;
}

}  // namespace

void EndpointOracle::on_page(const EndpointResponse& answer, const Subject& subject) {
  ++count_;
  const std::string fault = is_turned_away(answer) ? std::string() : fault_in(answer);
  if (fault.empty()) return;
  findings_.safety(
      kName, "the response from " + std::string(answer.path) + " on m" + std::to_string(answer.machine) + " is wrong: " + fault, subject);
}

std::string EndpointOracle::fault_in(const EndpointResponse& answer) const {
  const std::string_view path = without_query(answer.path);
  if (path == "/livez") return fault_in_checks(answer, 1);
  // A client can only reach the client port of a member that has started.
  if (path == "/readyz") return fault_in_checks(answer, answer.body.ends_with("[-]serving failed: the member is stopping\n\n") ? 5 : 4);
  if (path == "/health") return fault_in_health(answer);
  // The reader is anonymous, so it may not see keys when the run has users.
  const bool may_be_forbidden = answer.status >= 400 && answer.status <= 403 && path.starts_with("/ui/") && log_.users().was_enabled();
  if (may_be_forbidden) return {};
  const Json page = Json::parse(answer.body, nullptr, false);
  if (answer.status != kOk || !page.is_object())
    return "its status is " + std::to_string(answer.status) + ", and its body is " + std::string(answer.body);
  if (path == "/version") return fault_in_version(page);
  if (path == "/debug/vars") return fault_in_vars(answer.machine, page);
  if (path == "/ui/figures") return fault_in_columns(page.value("history", Json::object()));
  if (path == "/ui/load") return fault_in_load(page);
  return path == "/ui/sizes" ? fault_in_sizes(page) : std::string();
}

std::string EndpointOracle::fault_in_health(const EndpointResponse& answer) const {
  constexpr std::string_view kAlarm = "ALARM ";
  const Json page = Json::parse(answer.body, nullptr, false);
  if (!page.is_object()) return "its body is not a JSON object: " + std::string(answer.body);
  const std::string reason = page.value("reason", "");
  const bool is_healthy = answer.status == kOk;
  if (page.value("health", "") != (is_healthy ? "true" : "false") || reason.empty() != is_healthy) {
    return "its status is " + std::to_string(answer.status) + ", and its body is " + std::string(answer.body);
  }
  if (!reason.starts_with(kAlarm)) return {};
  etcdserverpb::AlarmType type = etcdserverpb::NONE;
  const bool is_known = etcdserverpb::AlarmType_Parse(reason.substr(kAlarm.size()), &type);
  return is_known && log_.alarms().was_active(type) ? std::string() : "it reports an alarm that was never active in the log: " + reason;
}

std::string EndpointOracle::fault_in_vars(std::uint32_t machine, const Json& page) const {
  const auto found = page.find("raft.status");
  if (found == page.end()) return "it lacks the Raft status";
  if (found->is_null()) return {};  // the member is stopping
  const Json& status = *found;
  const std::string id = status.value("id", "");
  std::uint64_t member = 0;
  std::from_chars(id.data(), id.data() + id.size(), member, 16);
  if (!roster_.is_started_for(machine, base::MemberId(member))) return "it names the wrong member ID " + id;
  const auto commit = status.value("commit", std::uint64_t{0});
  if (commit > committed_.value()) {
    return "it reports commit index " + std::to_string(commit) + ", but the cluster has only committed index " +
           std::to_string(committed_.value());
  }
  if (status.value("applied", std::uint64_t{0}) > commit) return "its applied index exceeds its commit index";
  const bool leads = status.value("raftState", "") == "StateLeader";
  if (leads != (status.value("lead", "") == id))
    return "it reports the state " + status.value("raftState", "") + ", but names the leader " + status.value("lead", "");
  const Json& progress = list_in(status, "progress");
  if (progress.empty() == leads)
    return leads ? "the leader reports no replication progress, not even its own"
                 : "a member that is not the leader reports replication progress";
  for (const Json& one : progress) {
    if (one.value("next", 0) <= one.value("match", 0)) return "a member's next index is not above its match index";
  }
  return {};
}

}  // namespace sim::etcd
