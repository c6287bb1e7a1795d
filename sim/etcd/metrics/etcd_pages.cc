#include "sim/etcd/metrics/etcd_pages.h"

#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "core/base/format.h"
#include "core/node/version.h"
#include "sim/etcd/metrics/etcd_families.h"
#include "sim/node/metrics/metrics_plan.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using Json = nlohmann::json;

// Returns an empty list if the field is absent.
const Json& list_in(const Json& page, const char* name) {
  static const Json kNone = Json::array();
  const auto found = page.find(name);
  return found == page.end() ? kNone : *found;
}

std::string fault_in_version(const Json& page) {
  const std::string server = page.value("etcdserver", "");
  const std::string cluster = page.value("etcdcluster", "");
  if (server != node::kEtcdVersion) return "the server version is " + server;
  const std::optional<node::Version> version = node::parse_version(cluster);
  const bool can_be = cluster == "not_decided" || (version && *version <= *node::parse_version(node::kClusterVersion));
  return can_be ? std::string() : "the cluster version is " + cluster;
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
  const auto check_totals = [&](const Json& of) {
    if ((count(of, "keys") == 0) != (count(of, "bytes") == 0)) fault = "there are keys without bytes, or bytes without keys: " + of.dump();
    if (count(of, "keys") > count(page, "keys") || count(of, "bytes") > count(page, "bytes"))
      fault = "a key group is larger than the whole keyspace";
  };
  check_totals(page);
  for (const Json& group : list_in(page, "groups")) check_totals(group);
  return fault;
}

}  // namespace

std::string EtcdPages::fault_in_metrics(const MetricSamples& samples, base::LogIndex applied) const {
  const std::optional<ModelPosition> made = log_.position(applied);
  if (!made) return {};
  const std::int64_t revision = sample_of(samples, "etcd_debugging_mvcc_current_revision");
  if (revision != made->revision) {
    return base::format("the revision is {}, but the log produces {} at entry {}", revision, made->revision, base::to_text(applied));
  }
  std::int64_t keys = 0;
  log_.model().for_each(std::string_view("\0", 1), std::string_view("\0", 1), made->revision, [&keys](const ModelKeyValue&) { ++keys; });
  if (samples.contains("etcd_debugging_mvcc_keys_total") && sample_of(samples, "etcd_debugging_mvcc_keys_total") != keys) {
    return "the key count misses some of the " + std::to_string(keys) + " keys that the log produces at entry " + base::to_text(applied);
  }
  const std::int64_t compacted = sample_of(samples, "etcd_debugging_mvcc_compact_revision");
  if (compacted == made->compacted) return {};
  return base::format("the compacted revision is {}, but the log produces {} at entry {}", compacted, made->compacted,
                      base::to_text(applied));
}

std::string_view EtcdPages::missing_family(std::string_view text) const { return etcd::missing_family(text); }

std::string EtcdPages::fault_in_page(const EndpointResponse& answer) const {
  const std::string_view path = answer.path.substr(0, answer.path.find('?'));
  // The reader is anonymous, so it may not see keys when the run has users.
  const bool may_be_forbidden = answer.status >= 400 && answer.status <= 403 && path.starts_with("/ui/") && log_.users().was_enabled();
  if (may_be_forbidden) return {};
  const Json page = Json::parse(answer.body, nullptr, false);
  if (answer.status != 200 || !page.is_object())
    return "its status is " + std::to_string(answer.status) + ", and its body is " + std::string(answer.body);
  if (path == "/version") return fault_in_version(page);
  if (path == "/ui/figures") return fault_in_columns(page.value("history", Json::object()));
  if (path == "/ui/load") return fault_in_load(page);
  return path == "/ui/sizes" ? fault_in_sizes(page) : std::string();
}

void draw_etcd_metrics(io::sim::Decisions& decisions, Plan& plan) {
  std::vector<std::string_view> pages = {"/version", "/ui/load", "/ui/figures", "/ui/sizes"};
  pages.insert(pages.begin() + 1, std::begin(kNodePages), std::end(kNodePages));
  draw_metrics(decisions, pages, plan);
}

}  // namespace sim::etcd
