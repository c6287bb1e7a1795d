#include "apps/lockstep/doctor/probe.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/cluster.pb.h"
#include "core/api/maintenance.pb.h"
#include "io/address.h"

namespace lockstep {

namespace {

template <typename Message>
std::optional<Message> parsed(const std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) return std::nullopt;
  return message;
}

// For want of a user, or of one who may.
bool is_refused(const rpc::Status& status) {
  return status.code == rpc::StatusCode::permission_denied || status.code == rpc::StatusCode::unauthenticated ||
         status.code == rpc::StatusCode::invalid_argument;
}

std::uint64_t natural(std::int64_t bytes) { return bytes < 0 ? 0 : static_cast<std::uint64_t>(bytes); }

// `cmdline` of /debug/vars.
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
             const Timeouts& patience)
    : world_(world),
      address_(address),
      patience_(patience),
      deadline_(world.world().clock.now() + patience.command),
      may_have_token_(may_have_token),
      login_(login),
      metrics_(world.real().world(), pages, address, "/metrics"),
      variables_(world.real().world(), pages, address, "/debug/vars"),
      profiles_(world.real().world(), pages, address, "/debug/pprof/"),
      channel_(world.world(), address, {.connect_timeout = std::min(patience.dial, patience.command)}, this) {
  answer_.url = io::to_url(address);
  answer_.is_given = is_given;
  ask();
}

void Probe::ask() {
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
      if (status_.status && members_.status) on_asked();
      return;
    case Stage::logging_in:
      if (!logged_in_.status) return;
      if (!*logged_in_.status) {
        answer_.login_failure = logged_in_.status->error().detail;
        take_members();
        stage_ = Stage::pages;
        return;
      }
      ask();
      stage_ = Stage::asking;
      return;
    case Stage::users:
      if (!users_.status) return;
      take_users();
      stage_ = Stage::pages;
      return;
    case Stage::pages:
      if ((metrics_.is_over() && variables_.is_over() && profiles_.is_over()) || world_.world().clock.now() >= deadline_) finish();
      return;
    case Stage::over: return;
  }
}

void Probe::on_asked() {
  if (status_.is_answered()) {
    take_status();
    take_members();
    stage_ = Stage::pages;
    if (answer_.status.leader != 0 && answer_.is_given) ask_for_users();
    return;
  }
  if (!is_refused(*status_.status)) return finish();
  answer_.wants_user = true;
  answer_.has_auth = true;
  stage_ = Stage::pages;
  if (has_token_ || !login_.has_user() || !answer_.is_given) return take_members();  // which some tell everybody
  stage_ = Stage::logging_in;
  login_call_.start(channel_, deadline_, logged_in_);
}

void Probe::take_status() {
  const std::optional<etcdserverpb::StatusResponse> said = parsed<etcdserverpb::StatusResponse>(status_.message);
  if (!said) return;
  StatusFacts& status = answer_.status;
  status.cluster = said->header().cluster_id();
  status.member = said->header().member_id();
  status.revision = said->header().revision();
  status.version = said->version();
  status.leader = said->leader();
  status.term = said->raftterm();
  status.committed = said->raftindex();
  status.applied = said->raftappliedindex();
  status.store_bytes = natural(said->dbsize());
  status.used_bytes = natural(said->dbsizeinuse());
  status.quota_bytes = said->dbsizequota();
  status.is_learner = said->islearner();
  if (said->downgradeinfo().enabled()) status.downgrade = said->downgradeinfo().targetversion();
  status.errors.assign(said->errors().begin(), said->errors().end());
}

void Probe::take_members() {
  if (!members_.is_answered()) return;
  const std::optional<etcdserverpb::MemberListResponse> said = parsed<etcdserverpb::MemberListResponse>(members_.message);
  if (!said) return;
  for (const etcdserverpb::Member& member : said->members()) {
    answer_.members.push_back({member.id(),
                               member.name(),
                               {member.peerurls().begin(), member.peerurls().end()},
                               {member.clienturls().begin(), member.clienturls().end()},
                               member.islearner()});
  }
}

// A leader that has lost the others cannot tell, and does not know yet that it has.
void Probe::ask_for_users() {
  stage_ = Stage::users;
  const base::Instant soon = std::min(deadline_, world_.world().clock.now() + patience_.dial);
  channel_.unary("/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest().SerializeAsString(),
                 {soon, has_token_ ? login_.options().metadata : decltype(rpc::CallOptions::metadata)()}, users_);
}

// etcd tells only who may look after users. A refusal for that is an answer, too.
void Probe::take_users() {
  if (users_.is_answered()) {
    if (const auto said = parsed<etcdserverpb::AuthStatusResponse>(users_.message)) answer_.has_auth = said->enabled();
  } else if (is_refused(*users_.status)) {
    answer_.has_auth = true;
  }
}

void Probe::take_pages() {
  answer_.pages_failure = metrics_.is_over() ? metrics_.failure() : "no answer in time";
  if (answer_.pages_failure.empty()) {
    answer_.metrics_page = metrics_.page().body;
    answer_.figures = Metrics(answer_.metrics_page);
  }
  if (variables_.is_over() && variables_.failure().empty()) answer_.command_line = words_in(variables_.page().body);
  answer_.has_profiles = profiles_.is_over() && profiles_.failure().empty();
  for (const HttpFetch* const page : {&metrics_, &variables_, &profiles_}) {
    if (page->clock_offset()) answer_.clock_offset = page->clock_offset();
    if (!page->certificates().empty()) answer_.certificates = page->certificates();
  }
}

void Probe::finish() {
  stage_ = Stage::over;
  const bool is_there = status_.is_answered() || answer_.wants_user;
  if (is_there) take_pages();
  if (!status_.is_answered()) {
    if (const std::optional<StatusFacts> status = status_in(answer_.figures)) answer_.status = *status;
  }
  if (answer_.status.member != 0) return;
  answer_.failure = why_not();
  if (is_there || is_connected_ || !metrics_.is_connected()) return;
  answer_.is_mute = !metrics_.is_over();
  answer_.is_taken = metrics_.is_over();
}

std::string Probe::why_not() const {
  if (answer_.wants_user) return "tells nothing without a user";
  if (status_.is_answered()) return "answers, and not as etcd does";
  if (disconnected_) {
    const std::string known = "connect " + io::to_text(address_) + ": ";
    return disconnected_->starts_with(known) ? disconnected_->substr(known.size()) : *disconnected_;
  }
  return rpc::to_text(*status_.status);
}

}  // namespace lockstep
