#include "core/node/debug/vars_endpoint.h"

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/node/debug/process_tools.h"
#include "core/node/metrics/process_stats.h"

namespace node::inline lockstep_internal {

namespace {

using OrderedJson = nlohmann::ordered_json;

std::string_view role_name(raft::Role role) {
  switch (role) {
    case raft::Role::follower: return "StateFollower";
    case raft::Role::pre_candidate: return "StatePreCandidate";
    case raft::Role::candidate: return "StateCandidate";
    case raft::Role::leader: return "StateLeader";
  }
  ASSERT(false);
}

std::string_view progress_name(raft::Progress::State state) {
  switch (state) {
    case raft::Progress::State::probing: return "StateProbe";
    case raft::Progress::State::pipelining: return "StateReplicate";
    case raft::Progress::State::snapshot: return "StateSnapshot";
  }
  ASSERT(false);
}

OrderedJson raft_status(const replica::Replica& replica) {
  const replica::Status status = replica.status();
  OrderedJson json;
  json["id"] = base::to_text(replica.identity().member);
  json["term"] = status.term.value();
  json["vote"] = base::to_text(replica.voted_for());
  json["commit"] = status.committed.value();
  json["lead"] = base::to_text(status.leader);
  json["raftState"] = role_name(status.role);
  json["applied"] = status.applied.value();
  json["progress"] = OrderedJson::object();
  for (const raft::Member& member : replica.configuration().members) {
    const raft::Progress* const progress = replica.progress(member.id);
    const bool is_self = member.id == replica.identity().member && status.role == raft::Role::leader;
    if (progress == nullptr && !is_self) continue;
    const std::uint64_t match = is_self ? replica.matched(member.id).value_or(base::LogIndex()).value() : progress->matched().value();
    OrderedJson& one = json["progress"][base::to_text(member.id)];
    one["match"] = match;
    one["next"] = is_self ? match + 1 : progress->next().value();
    one["state"] = is_self ? "StateReplicate" : progress_name(progress->state());
  }
  json["leadtransferee"] = "0";
  return json;
}

// The free part of the heap cannot be measured without blocking allocations.
OrderedJson memory_stats_json(std::uint64_t heap_bytes, const ProcessStats& process) {
  OrderedJson json;
  json["Alloc"] = heap_bytes;
  json["Sys"] = process.resident_bytes;
  json["HeapAlloc"] = heap_bytes;
  json["HeapSys"] = heap_bytes;
  json["HeapInuse"] = heap_bytes;
  return json;
}

}  // namespace

void VarsEndpoint::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  OrderedJson page;
  const ProcessStats process = context_.config.process != nullptr ? context_.config.process->read_stats() : ProcessStats();
  if (const ProcessTools* const tools = context_.config.tools.get(); tools != nullptr) {
    page["cmdline"] = tools->command_line();
    page["loop.turns"] = tools->turn_lengths();
    page["memstats"] = memory_stats_json(tools->heap_bytes(), process);
  }
  page["file_descriptor_limit"] = process.descriptors_max;
  page["raft.status"] = context_.is_stopped ? OrderedJson() : raft_status(context_.replica);
  rpc::HttpResponse response;
  response.content_type = "application/json; charset=utf-8";
  response.body = page.dump(-1, ' ', false, OrderedJson::error_handler_t::replace) + "\n";
  call.respond(std::move(response));
}

}  // namespace node
