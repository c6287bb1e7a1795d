#include "sim/node/metrics/endpoint_oracle.h"

#include <algorithm>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>

#include "core/base/format.h"
#include "core/base/number.h"
#include "core/node/errors.h"
#include "sim/exemptions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

namespace {

using Json = nlohmann::json;

constexpr int kOk = 200;
constexpr int kNotFound = 404;
constexpr int kTooManyRequests = 429;
constexpr int kUnavailable = 503;

std::string_view without_query(std::string_view path) { return path.substr(0, path.find('?')); }

// A member that is short of memory rejects a request before it reaches the endpoint. A response may also end because the member stops.
bool is_turned_away(const EndpointResponse& answer) {
  const bool may_be = answer.status == kTooManyRequests || answer.status == kUnavailable;
  const bool is_stopped = answer.body.find(node::wire_error(node::ErrorId::stopped).text) != std::string_view::npos;
  return may_be && (is_stopped || answer.body.starts_with(std::to_string(answer.status) + " "));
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
  if (lines != checks) return base::format("it names {} checks instead of {}", lines, checks);
  const bool is_ready = answer.status == kOk && rest == "ok\n";
  return is_ready == (failed == 0) ? std::string() : "its status does not follow from its checks: " + std::string(answer.body);
}

}  // namespace

void EndpointOracle::on_page(const EndpointResponse& answer, const Subject& subject) {
  ++count_;
  if (is_turned_away(answer) && findings_.exempt(Exemption::endpoint_error)) return;
  const std::string fault = fault_in(answer);
  if (fault.empty()) return;
  findings_.safety(kName, "the response from " + std::string(answer.path) + " on " + member_name(answer.machine) + " is wrong: " + fault,
                   subject);
}

std::string EndpointOracle::fault_in(const EndpointResponse& answer) const {
  const std::string_view path = without_query(answer.path);
  if (path == "/livez") return fault_in_checks(answer, 1);
  // A member that is stopping, or that serves only administrators, has one more check.
  const bool is_starting = own_.listens_while_starting() && answer.body.ends_with("[-]serving failed: the member is still starting\n\n");
  const bool is_stopping = answer.body.ends_with("[-]serving failed: the member is stopping\n\n");
  if (path == "/readyz") return fault_in_checks(answer, is_starting || is_stopping ? 5 : 4);
  if (path == "/health") return fault_in_health(answer);
  if (path == "/ui/figures" && (answer.status == kNotFound || (answer.status == kOk && !Json::accept(answer.body)))) {
    return "its status is " + std::to_string(answer.status) + ", and its body is " + std::string(answer.body);
  }
  if (path != "/debug/vars") return own_.fault_in_page(answer);
  const Json page = Json::parse(answer.body, nullptr, false);
  if (answer.status != kOk || !page.is_object())
    return "its status is " + std::to_string(answer.status) + ", and its body is " + std::string(answer.body);
  return fault_in_vars(answer.machine, page);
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
  return is_known && alarms_.was_active(type) ? std::string() : "it reports an alarm that was never active in the log: " + reason;
}

std::string EndpointOracle::fault_in_vars(std::uint32_t machine, const Json& page) const {
  const auto found = page.find("raft.status");
  if (found == page.end()) return "it lacks the Raft status";
  if (found->is_null() && findings_.exempt(Exemption::endpoint_error)) return {};
  const Json& status = *found;
  const std::string id = status.value("id", "");
  const std::uint64_t member = base::leading_number<std::uint64_t>(id, 16).value_or(0);
  if (!roster_.is_started_for(machine, base::MemberId(member))) return "it names the wrong member ID " + id;
  const auto commit = status.value("commit", std::uint64_t{0});
  if (commit > committed_.value()) {
    return base::format("it reports commit index {}, but the cluster has only committed index {}", commit, committed_.value());
  }
  if (status.value("applied", std::uint64_t{0}) > commit) return "its applied index exceeds its commit index";
  const bool leads = status.value("raftState", "") == "StateLeader";
  if (leads != (status.value("lead", "") == id))
    return "it reports the state " + status.value("raftState", "") + ", but names the leader " + status.value("lead", "");
  const Json progress = status.value("progress", Json::array());
  if (progress.empty() == leads)
    return leads ? "the leader reports no replication progress, not even its own"
                 : "a member that is not the leader reports replication progress";
  for (const Json& one : progress) {
    if (one.value("next", 0) <= one.value("match", 0)) return "a member's next index is not above its match index";
  }
  return {};
}

}  // namespace sim
