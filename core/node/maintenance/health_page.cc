#include "core/node/maintenance/health_page.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/node/maintenance/read_check.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {

namespace {

std::string range_error(std::string_view error) { return error.empty() ? std::string() : "RANGE ERROR:" + std::string(error); }
std::string range_error(ErrorId error) { return range_error(wire_error(error).text); }

// Returns an empty string if no alarm makes the member unhealthy.
std::string alarm_reason(const Alarms& alarms, const rpc::HttpRequest& request) {
  for (const auto& [alarm, stored] : alarms.all()) {
    const bool is_known = alarm.first == etcdserverpb::NOSPACE || alarm.first == etcdserverpb::CORRUPT;
    const std::string name = is_known ? etcdserverpb::AlarmType_Name(alarm.first) : std::to_string(alarm.first);
    if (!request.has_parameter("exclude", name)) return "ALARM " + (is_known ? name : "UNKNOWN");
  }
  return {};
}

}  // namespace

rpc::HttpResponse health_answer(std::string_view reason) {
  nlohmann::ordered_json page;
  page["health"] = reason.empty() ? "true" : "false";
  page["reason"] = reason;
  if (!reason.empty()) return rpc::http_error(503, page.dump());
  rpc::HttpResponse response;
  response.body = page.dump();
  return response;
}

namespace {

void answer(Context& context, rpc::HttpCall& call, std::string_view reason) {
  context.world.observer.measures().add(reason.empty() ? io::Count::healthy_answers : io::Count::unhealthy_answers);
  rpc::HttpResponse response = health_answer(reason);
  if (!reason.empty())
    context.world.observer.log(io::Level::warn, "/health error", {{"output", response.body}, {"status-code", std::int64_t{503}}});
  call.respond(std::move(response));
}

}  // namespace

void HealthPage::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  if (context_.is_stopped) return answer(context_, call, range_error(ErrorId::stopped));
  if (const std::string reason = alarm_reason(context_.machine.alarms(), call.request()); !reason.empty()) {
    return answer(context_, call, reason);
  }
  if (call.request().parameter("serializable") == "true") return answer(context_, call, range_error(read_something(context_)));
  if (context_.leadership.leader() == base::MemberId::none) return answer(context_, call, "RAFT NO LEADER");
  if (!context_.is_serving) return answer(context_, call, "MEMBER NOT READY");
  checks_.take(context_, checks_).start(call);
}

void HealthPage::Check::start(rpc::HttpCall& call) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  call.on_cancel(*this);
  begin_waiting();
}

void HealthPage::Check::on_read_allowed() {
  answer(context_, *std::exchange(call_, nullptr), range_error(read_something(context_)));
  pool_.give_back(*this);
}

void HealthPage::Check::on_read_refused(ErrorId why) {
  answer(context_, *std::exchange(call_, nullptr), range_error(why));
  pool_.give_back(*this);
}

void HealthPage::Check::on_cancelled() {
  stop_waiting();
  call_ = nullptr;
  pool_.give_back(*this);
}

}  // namespace node
