#include "apps/lockstep/doctor/probe.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/cluster.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/service/crash/crashes.pb.h"
#include "io/address.h"

namespace lockstep {

namespace {

template <typename Message>
std::optional<Message> parsed(const std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) return std::nullopt;
  return message;
}

// Whether the request failed for lack of a user or of permission.
bool is_refused(const rpc::Status& status) {
  return status.code == rpc::StatusCode::permission_denied || status.code == rpc::StatusCode::unauthenticated ||
         status.code == rpc::StatusCode::invalid_argument;
}

std::uint64_t natural(std::int64_t bytes) { return bytes < 0 ? 0 : static_cast<std::uint64_t>(bytes); }

// Returns the field `cmdline` of a response from /debug/vars.
std::vector<std::string> words_in(const std::string& page) {
  const nlohmann::json json = nlohmann::json::parse(page, nullptr, false);
  std::vector<std::string> words;
  if (!json.is_object() || !json.contains("cmdline") || !json["cmdline"].is_array()) return words;
  for (const nlohmann::json& word : json["cmdline"]) {
    if (word.is_string()) words.push_back(word.get<std::string>());
  }
  return words;
}

}  // namespace

Probe::Probe(BenchWorld& world, io::tls::Side& pages, Login& login, const io::Address& address, bool is_given, bool may_have_token,
             const Timeouts& timeouts)
    : world_(world),
      pages_(pages),
      address_(address),
      timeouts_(timeouts),
      deadline_(world.world().clock.now() + timeouts.command),
      may_have_token_(may_have_token),
      login_(login),
      channel_(world.world(), address, {.connect_timeout = std::min(timeouts.dial, timeouts.command)}, this) {
  answer_.url = io::to_url(address);
  answer_.is_given = is_given;
  fetch_pages();
  request_status_and_members();
}

void Probe::fetch_pages() {
  metrics_.emplace(world_.real().world(), pages_, address_, "/metrics");
  variables_.emplace(world_.real().world(), pages_, address_, "/debug/vars");
  profiles_.emplace(world_.real().world(), pages_, address_, "/debug/pprof/");
}

void Probe::request_status_and_members() {
  has_token_ = may_have_token_ && !login_.options().metadata.empty();
  const rpc::CallOptions options{deadline_, has_token_ ? login_.options().metadata : decltype(rpc::CallOptions::metadata)()};
  status_.status.reset();
  members_.status.reset();
  channel_.unary("/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest().SerializeAsString(), options, status_);
  channel_.unary("/etcdserverpb.Cluster/MemberList", etcdserverpb::MemberListRequest().SerializeAsString(), options, members_);
}

void Probe::advance() {
  for (Stage before = Stage::over; before != stage_ && stage_ != Stage::over;) {
    before = stage_;
    take_step();
  }
}

void Probe::take_step() {
  switch (stage_) {
    case Stage::asking:
      if (status_.status && members_.status) on_status_and_members();
      return;
    case Stage::logging_in:
      if (!logged_in_.status) return;
      if (!*logged_in_.status) {
        answer_.login_failure = logged_in_.status->error().detail;
        take_members();
        stage_ = Stage::pages;
        return;
      }
      request_status_and_members();
      stage_ = Stage::asking;
      return;
    case Stage::users:
      if (!users_.status) return;
      take_users();
      stage_ = Stage::pages;
      return;
    case Stage::work:
      if (!work_.status) return;
      take_work();
      stage_ = Stage::pages;
      return;
    case Stage::pages:
      // A member that is starting may have refused the HTTP requests, and then accepted the gRPC connection.
      if (is_connected_ && metrics_->is_over() && metrics_->page().status == 0 && !std::exchange(has_refetched_, true)) fetch_pages();
      if ((metrics_->is_over() && variables_->is_over() && profiles_->is_over()) || world_.world().clock.now() >= deadline_) finish();
      return;
    case Stage::over: return;
  }
}

void Probe::on_status_and_members() {
  if (status_.is_answered()) {
    take_status();
    take_members();
    stage_ = Stage::pages;
    if (answer_.status.leader != 0 && answer_.is_given && !answer_.service) request_auth_status();
    if (answer_.service) request_crash_list();
    return;
  }
  if (!is_refused(*status_.status)) {
    // A member that is repairing itself serves only its pages. They get as long as a connection does.
    deadline_ = std::min(deadline_, deadline_ + (timeouts_.dial - timeouts_.command));
    stage_ = Stage::pages;
    return;
  }
  answer_.wants_user = true;
  answer_.has_auth = true;
  stage_ = Stage::pages;
  if (has_token_ || !login_.has_user() || !answer_.is_given) return take_members();  // some servers list members without a login
  stage_ = Stage::logging_in;
  login_call_.start(channel_, deadline_, logged_in_);
}

void Probe::take_status() {
  const std::optional<etcdserverpb::StatusResponse> response = parsed<etcdserverpb::StatusResponse>(status_.message);
  if (!response) return;
  StatusFacts& status = answer_.status;
  status.cluster = response->header().cluster_id();
  status.member = response->header().member_id();
  status.revision = response->header().revision();
  if (status.revision == 0) answer_.service.emplace();  // etcd's revisions begin at 1
  status.version = response->version();
  status.leader = response->leader();
  status.term = response->raftterm();
  status.committed = response->raftindex();
  status.applied = response->raftappliedindex();
  status.store_bytes = natural(response->dbsize());
  status.used_bytes = natural(response->dbsizeinuse());
  status.quota_bytes = response->dbsizequota();
  status.is_learner = response->islearner();
  if (response->downgradeinfo().enabled()) status.downgrade = response->downgradeinfo().targetversion();
  status.errors.assign(response->errors().begin(), response->errors().end());
}

void Probe::take_members() {
  if (!members_.is_answered()) return;
  const std::optional<etcdserverpb::MemberListResponse> response = parsed<etcdserverpb::MemberListResponse>(members_.message);
  if (!response) return;
  for (const etcdserverpb::Member& member : response->members()) {
    answer_.members.push_back({member.id(),
                               member.name(),
                               {member.peerurls().begin(), member.peerurls().end()},
                               {member.clienturls().begin(), member.clienturls().end()},
                               member.islearner()});
  }
}

// A leader that has lost quorum but has not noticed yet cannot respond to this request, so use the shorter timeout.
void Probe::request_auth_status() {
  stage_ = Stage::users;
  const base::Instant soon = std::min(deadline_, world_.world().clock.now() + timeouts_.dial);
  channel_.unary("/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest().SerializeAsString(),
                 {soon, has_token_ ? login_.options().metadata : decltype(rpc::CallOptions::metadata)()}, users_);
}

// etcd responds only to users who may manage users. A denial also shows that authentication is enabled.
void Probe::take_users() {
  if (users_.is_answered()) {
    if (const auto response = parsed<etcdserverpb::AuthStatusResponse>(users_.message)) answer_.has_auth = response->enabled();
  } else if (is_refused(*users_.status)) {
    answer_.has_auth = true;
  }
}

void Probe::request_crash_list() {
  stage_ = Stage::work;
  channel_.unary("/lockstep.Crashes/List", ListCrashesRequest().SerializeAsString(),
                 {deadline_, has_token_ ? login_.options().metadata : decltype(rpc::CallOptions::metadata)()}, work_);
}

void Probe::take_work() {
  const std::optional<ListCrashesResponse> response = work_.is_answered() ? parsed<ListCrashesResponse>(work_.message) : std::nullopt;
  if (!response) return;
  for (const ListCrashesResponse::Unfinished& one : response->unfinished()) answer_.work_reasons[{one.kind(), one.name()}] = one.reason();
}

void Probe::take_pages() {
  answer_.pages_failure = metrics_->is_over() ? metrics_->failure() : "timed out";
  if (answer_.pages_failure.empty()) {
    answer_.metrics_page = metrics_->page().body;
    answer_.metrics = Metrics(answer_.metrics_page);
    answer_.service = service_in(answer_.metrics);
  }
  if (variables_->is_over() && variables_->failure().empty()) answer_.command_line = words_in(variables_->page().body);
  answer_.has_profiles = profiles_->is_over() && profiles_->failure().empty();
  for (const HttpFetch* const page : {&*metrics_, &*variables_, &*profiles_}) {
    if (page->clock_offset()) answer_.clock_offset = page->clock_offset();
    if (!page->certificates().empty()) answer_.certificates = page->certificates();
  }
}

void Probe::finish() {
  stage_ = Stage::over;
  const bool is_there = status_.is_answered() || answer_.wants_user;
  if (is_there) take_pages();
  if (!status_.is_answered()) {
    if (const std::optional<StatusFacts> status = status_in(answer_.metrics)) answer_.status = *status;
  }
  if (answer_.status.member != 0) return;
  answer_.failure = why_not();
  if (metrics_->is_over() && metrics_->failure().empty()) answer_.metrics = Metrics(metrics_->page().body);
  if (is_there || is_connected_ || !metrics_->is_connected()) return;
  answer_.is_mute = !metrics_->is_over();
  answer_.is_taken = metrics_->is_over();
}

std::string Probe::why_not() const {
  if (answer_.wants_user) return "requires authentication";
  if (status_.is_answered()) return "responds, but not like a member of a cluster";
  if (disconnected_) {
    const std::string known = "connect " + io::to_text(address_) + ": ";
    return disconnected_->starts_with(known) ? disconnected_->substr(known.size()) : *disconnected_;
  }
  return rpc::to_text(*status_.status);
}

}  // namespace lockstep
