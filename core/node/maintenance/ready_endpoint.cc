#include "core/node/maintenance/ready_endpoint.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/node/maintenance/read_check.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::string_view kCorruption = "data_corruption";
constexpr std::string_view kOwnRead = "serializable_read";
constexpr std::string_view kAgreedRead = "linearizable_read";
constexpr std::string_view kNoLearner = "non_learner";

std::span<const std::string_view> checks_of(ReadyEndpoint::About about) {
  constexpr static std::string_view kOfLife[] = {kOwnRead};
  constexpr static std::string_view kOfReadiness[] = {kCorruption, kOwnRead, kAgreedRead, kNoLearner};
  return about == ReadyEndpoint::About::life ? std::span<const std::string_view>(kOfLife) : std::span<const std::string_view>(kOfReadiness);
}

std::string_view path_of(ReadyEndpoint::About about) { return about == ReadyEndpoint::About::life ? "/livez" : "/readyz"; }

}  // namespace

void ReadyEndpoint::add_to(rpc::Server& server) {
  server.add_http(path_of(about_), *this);
  for (const std::string_view check : checks_of(about_)) server.add_http(std::string(path_of(about_)) + "/" + std::string(check), *this);
}

void ReadyEndpoint::handle(rpc::HttpCall& call) {
  const rpc::HttpRequest& request = call.request();
  if (request.method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  const std::string_view path = request.path;
  std::vector<std::string_view> checks;
  for (const std::string_view check : checks_of(about_)) {
    const bool is_wanted = path == path_of(about_) ? !request.has_parameter("exclude", check) : path.ends_with(check);
    if (is_wanted) checks.push_back(check);
  }
  runs_.take(context_, runs_).start(call, std::move(checks));
}

void ReadyEndpoint::Run::start(rpc::HttpCall& call, std::vector<std::string_view> checks) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  checks_ = std::move(checks);
  next_ = 0;
  lines_.clear();
  has_failed_ = false;
  call.on_cancel(*this);
  run_remaining_checks();
}

void ReadyEndpoint::Run::run_remaining_checks() {
  while (next_ < checks_.size()) {
    const std::string_view check = checks_[next_];
    if (check == kAgreedRead) return begin_waiting();
    if (check == kCorruption)
      record_check_result(context_.machine.alarms().is_active(etcdserverpb::CORRUPT) ? "alarm activated: CORRUPT" : "");
    else if (check == kNoLearner) record_check_result(context_.is_learner ? "not supported for learner" : "");
    else record_check_result(context_.is_stopped ? wire_error(ErrorId::stopped).text : read_something(context_));
  }
  // Not a check of its own, since tools compare the list of checks with etcd's.
  if (call_->request().path == "/readyz" && (!context_.is_serving || context_.is_stopping)) {
    has_failed_ = true;
    lines_.append("[-]serving failed: the member is ").append(context_.is_stopping ? "stopping\n" : "still starting\n");
  }
  const bool is_verbose = call_->request().parameter("verbose").has_value();
  rpc::HttpResponse response;
  if (has_failed_) {
    response = rpc::http_error(503, lines_);
  } else {
    response.headers = {{"X-Content-Type-Options", "nosniff"}};
    response.body = (is_verbose ? lines_ : std::string()) + "ok\n";
  }
  pool_.give_back(*this);
  std::exchange(call_, nullptr)->respond(std::move(response));
}

// An empty `fault` means that the check has succeeded.
void ReadyEndpoint::Run::record_check_result(std::string_view fault) {
  const std::string_view page = call_->request().path.starts_with("/livez") ? "livez" : "readyz";
  io::Measures& measures = context_.world.observer.measures();
  measures.add(io::Tallied::health_checks, {page, checks_[next_], fault.empty() ? "success" : "error"});
  measures.set(io::Tallied::health, {page, checks_[next_]}, fault.empty() ? 1 : 0);
  has_failed_ = has_failed_ || !fault.empty();
  lines_.append(fault.empty() ? "[+]" : "[-]").append(checks_[next_++]);
  if (!fault.empty()) lines_.append(" failed: ").append(fault);
  else lines_.append(" ok");
  lines_.push_back('\n');
}

void ReadyEndpoint::Run::on_read_allowed() {
  record_check_result(read_something(context_));
  run_remaining_checks();
}

void ReadyEndpoint::Run::on_read_refused(ErrorId why) {
  record_check_result(wire_error(why).text);
  run_remaining_checks();
}

void ReadyEndpoint::Run::on_cancelled() {
  stop_waiting();
  call_ = nullptr;
  pool_.give_back(*this);
}

}  // namespace node
