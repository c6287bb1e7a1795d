// PROGRAM stage RECORDING...: converts a service's recorded requests to call lines (sim/service/model/line.h).
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "apps/lib/flight/incident/stage_command.h"
#include "apps/lib/hosting/recording/recorded_flags.h"
#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/simulation/commands.h"
#include "core/rpc/status.h"
#include "sim/node/sizes/sizes.h"
#include "sim/service/model/line.h"
#include "sim/service/scenario/sizes.h"

namespace simulation::inline lockstep_internal {

namespace {

using flight::IncidentLog;
using flight::Note;

constexpr std::size_t kStagedClientsMax = 32;                     // a simulated client has one call in flight
constexpr base::Duration kStagedSlack = std::chrono::seconds(2);  // simulated members may be slower than the recorded ones

struct RecordedCall {
  const Note* request = nullptr;
  std::int64_t ended = 0;
  bool has_timed_out = false;
};

// Returns the recorded calls in the order of their request times. A call that has no end lasts until the incident.
std::vector<RecordedCall> recorded_calls(const std::vector<IncidentLog>& incident_logs, std::int64_t from) {
  std::vector<RecordedCall> calls;
  for (const IncidentLog& one : incident_logs) {
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::size_t> open;  // by connection and stream
    for (const Note& note : one.notes) {
      if (note.kind == Note::Kind::request && note.at >= from) {
        open[{note.other, note.index}] = calls.size();
        calls.push_back({&note, incident_logs.front().end});
      }
      if (note.kind != Note::Kind::answer && note.kind != Note::Kind::status) continue;
      if (const auto call = open.extract({note.other, note.index})) {
        const auto code = static_cast<rpc::StatusCode>(note.code);
        calls[call.mapped()].ended = note.at;
        calls[call.mapped()].has_timed_out = code == rpc::StatusCode::cancelled || code == rpc::StatusCode::deadline_exceeded;
      }
    }
  }
  std::stable_sort(calls.begin(), calls.end(), [](const RecordedCall& a, const RecordedCall& b) { return a.request->at < b.request->at; });
  return calls;
}

// Returns an empty string if the recorded call is not a valid call of the service.
std::string call_line(const sim::service::Definition& definition, const std::string& method, const RecordedCall& recorded) {
  sim::service::Line line;
  line.call.method = sim::service::find_method(definition, method);
  if (line.call.method == nullptr || recorded.request->path != "/" + definition.name + "/" + method) return {};
  std::unique_ptr<google::protobuf::Message> request = sim::service::parse_as(*line.call.method->request, recorded.request->bytes);
  if (request == nullptr) return {};
  request->DiscardUnknownFields();
  line.call.request = std::move(request);
  const base::Duration took(recorded.ended - recorded.request->at);
  line.call.timeout = recorded.has_timed_out ? std::max<base::Duration>(took, std::chrono::milliseconds(1)) : took + kStagedSlack;
  return to_text(line);
}

// Calls that overlapped go to different clients, and those that followed each other to the same one.
flight::StagedRequests stage_calls(const sim::service::Definition& definition, const std::vector<IncidentLog>& incident_logs,
                                   std::int64_t from, base::Duration begin) {
  flight::StagedRequests staged;
  std::vector<std::int64_t> busy_until;  // by client
  for (const RecordedCall& call : recorded_calls(incident_logs, from)) {
    const Note& request = *call.request;
    const std::string method = request.path.substr(request.path.rfind('/') + 1);
    std::string line = call_line(definition, method, call);
    if (line.empty()) {
      ++staged.left_out[method];
      continue;
    }
    auto client = std::find_if(busy_until.begin(), busy_until.end(), [&](std::int64_t until) { return until <= request.at; });
    if (client == busy_until.end()) {
      client = busy_until.size() < kStagedClientsMax ? busy_until.emplace(client) : std::min_element(busy_until.begin(), client);
    }
    *client = call.ended;
    staged.operations.push_back({static_cast<std::uint32_t>(client - busy_until.begin()),
                                 static_cast<std::uint32_t>(staged.operations.size()), begin + base::Duration(request.at - from),
                                 std::move(line)});
  }
  staged.clients = static_cast<std::uint32_t>(busy_until.size());
  std::stable_sort(staged.operations.begin(), staged.operations.end(), [](const auto& a, const auto& b) { return a.client < b.client; });
  return staged;
}

base::Result<node::Config> recorded_config(const hosting::Program& daemon, const flight::Head& head) {
  const hosting::Parsed<hosting::Settings> settings = hosting::settings_of(daemon, head);
  if (!settings) return hosting::unusable_recording(settings.error());
  const hosting::Parsed<hosting::Member> member = daemon.make_member(*settings, hosting::host_of(head), true);
  if (!member) return hosting::unusable_recording(member.error());
  return member->config;
}

void draw_member_sizes(io::sim::Decisions& decisions, sim::Plan& plan) {
  sim::draw_node_sizes(decisions, plan);
  sim::service::draw_sizes(decisions, plan);
}

}  // namespace

runs::Command stage_command(const sim::service::Workload& workload, const runs::Program& program, const hosting::Program& daemon) {
  const auto config_of = [&daemon](const flight::Head& head) { return recorded_config(daemon, head); };
  const auto stage_requests = [&workload](const std::vector<IncidentLog>& incident_logs, std::int64_t from, base::Duration begin) {
    return stage_calls(workload.definition(), incident_logs, from, begin);
  };
  return flight::stage_command(program, {daemon, {}, config_of, stage_requests, draw_member_sizes});
}

}  // namespace simulation
