#include "apps/lockstep/cluster/admin_client.h"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include "apps/lockstep/cluster/admin_errors.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/report.h"
#include "core/api/auth.pb.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "io/address.h"

namespace lockstep {

namespace {

constexpr base::Duration kAdminDialTimeout = std::chrono::seconds(2);
// It covers an election, and the five seconds for which voters must have been connected before a change.
constexpr base::Duration kAdminTimeout = std::chrono::seconds(15);
// A request gets this share of the timeout, so that a member that hangs leaves time for the others.
constexpr int kRequestsPerTimeout = 3;
constexpr base::Duration kRetryPause = std::chrono::milliseconds(200);
constexpr base::Duration kAdminTurn = std::chrono::milliseconds(20);

struct BlockingCall final : rpc::ClientCall {
  void on_message(std::string_view response) override { message = response; }
  void on_status(const rpc::Status& result) override { status = result; }
  std::string message;
  std::optional<rpc::Status> status;
};

}  // namespace

AdminClient::AdminClient(BenchWorld& world, const ClientOptions& options)
    : world_(world), options_(options), timeout_(options.command_timeout.value_or(kAdminTimeout)) {
  ASSERT(!options.endpoints.empty());
}

base::Result<MemberList> AdminClient::list() {
  MemberList list;
  const Attempt keep = [&list](const MemberList& current) {
    list = current;
    return rpc::Status();
  };
  base::Status read = run(Mode::linearizable_read, keep);
  if (!read && read.error().code == base::Code::not_leader) {
    read = run(Mode::local_read, keep);
    if (read) base::println(stderr, "lockstep: warning: no endpoint has a quorum, so this list may be outdated; see `lockstep status`");
  }
  if (!read) return base::fail(read.error());
  return list;
}

base::Status AdminClient::change(const Attempt& attempt) { return run(Mode::change, attempt); }

std::vector<std::string> AdminClient::visit_all(const Attempt& attempt) {
  std::vector<std::string> failures;
  for (const io::Address& endpoint : options_.endpoints) {
    MemberList current;
    rpc::Status status = open(endpoint, Mode::local_read, current);
    if (status.code == rpc::StatusCode::ok) status = attempt(current);
    if (status.code != rpc::StatusCode::ok) failures.push_back(io::to_url(endpoint) + ": " + explain_failure(status).text);
  }
  return failures;
}

bool AdminClient::pause_before_retry() {
  pause();
  return !world_.is_interrupted() && now() < began_ + timeout_;
}

// A read tries each endpoint once, and fails with `not_leader` if a member was reached but could not serve it.
base::Status AdminClient::run(Mode mode, const Attempt& attempt) {
  const base::Instant deadline = now() + timeout_;
  bool may_have_changed = false;
  const auto give_up = [&may_have_changed](base::Code code, const std::string& why) {
    if (!may_have_changed) return base::fail(code, why);
    return base::fail(base::Code::outcome_unknown,
                      why + "; the change may have taken effect, so check `lockstep status` or repeat the command");
  };
  for (bool is_first_round = true;; is_first_round = false) {
    std::vector<std::string> failures;
    bool is_worth_waiting = may_have_changed;
    for (const io::Address& endpoint : options_.endpoints) {
      MemberList current;
      rpc::Status status = open(endpoint, mode, current);
      const bool is_open = status.code == rpc::StatusCode::ok;
      if (is_open) status = attempt(current);
      if (status.code == rpc::StatusCode::ok) return {};
      const ExplainedFailure failure = explain_failure(status);
      may_have_changed = may_have_changed || (is_open && failure.kind == Failure::unknown);
      if (world_.is_interrupted()) return give_up(base::Code::unavailable, "interrupted");
      if (failure.kind == Failure::refused) return give_up(base::Code::invalid, failure.text);
      is_worth_waiting = is_worth_waiting || (is_connected_ && failure.kind != Failure::elsewhere);
      // The leader has decided, so the other endpoints would respond the same.
      if (is_open && failure.kind == Failure::later) {
        failures = {failure.text};
        break;
      }
      failures.push_back(io::to_url(endpoint) + ": " + failure.text);
    }
    const std::string why = base::joined(failures, "; ");
    if (!is_worth_waiting) {
      return give_up(base::Code::unavailable, "no endpoint can serve the request: " + why +
                                                  "; check that --endpoints names running members, with https:// if they use TLS");
    }
    if (mode != Mode::change || now() >= deadline) return give_up(base::Code::not_leader, why);
    if (is_first_round) base::println(stderr, "lockstep: retrying until --command-timeout has passed: {}", printable(why));
    pause();
  }
}

rpc::Status AdminClient::open(const io::Address& endpoint, Mode mode, MemberList& list) {
  channel_.reset();
  is_connected_ = false;
  rpc::ChannelListener* const listener = this;
  channel_.emplace(world_.world(), endpoint, rpc::ChannelOptions{.connect_timeout = options_.dial_timeout.value_or(kAdminDialTimeout)},
                   listener);
  call_options_.metadata.clear();
  // With this header, a member without a leader fails at once.
  if (mode != Mode::local_read) call_options_.metadata.emplace_back("hasleader", "true");
  if (rpc::Status status = log_in(); status.code != rpc::StatusCode::ok) return status;

  etcdserverpb::MemberListRequest request;
  request.set_linearizable(mode != Mode::local_read);
  etcdserverpb::MemberListResponse response;
  if (rpc::Status status = call("/etcdserverpb.Cluster/MemberList", request, response); status.code != rpc::StatusCode::ok) return status;
  list = member_list_in(response);
  if (!cluster_) cluster_ = list.cluster;
  if (list.cluster == *cluster_) return {};
  return refusal("the endpoints belong to different clusters, " + base::hex(*cluster_) + " and " + base::hex(list.cluster) + " (at " +
                 io::to_url(endpoint) + "); pass those of one cluster");
}

rpc::Status AdminClient::log_in() {
  std::string token = options_.token;
  if (!options_.user.name.empty()) {
    etcdserverpb::AuthenticateRequest request;
    request.set_name(options_.user.name);
    request.set_password(options_.user.password);
    etcdserverpb::AuthenticateResponse response;
    rpc::Status status = call("/etcdserverpb.Auth/Authenticate", request, response);
    // A service has no users either. If it wants other credentials, the next request's error says so.
    const bool has_no_users = status.code == rpc::StatusCode::unimplemented || status.message.ends_with("authentication is not enabled");
    if (status.code != rpc::StatusCode::ok && !has_no_users) return status;
    token = response.token();
  }
  if (!token.empty()) call_options_.metadata.emplace_back("token", std::move(token));
  return {};
}

rpc::Status AdminClient::call(std::string_view path, const google::protobuf::MessageLite& request,
                              google::protobuf::MessageLite& response) {
  ASSERT(channel_.has_value());
  BlockingCall pending;
  call_options_.deadline = now() + timeout_ / kRequestsPerTimeout;
  channel_->unary(path, request.SerializeAsString(), call_options_, pending);
  while (!pending.status && !world_.is_interrupted()) world_.real().run_turn(kAdminTurn);
  if (!pending.status) return {rpc::StatusCode::cancelled, "interrupted"};
  if (pending.status->code == rpc::StatusCode::ok && !response.ParseFromString(pending.message)) {
    return {rpc::StatusCode::internal, "the response is malformed"};
  }
  return *pending.status;
}

void AdminClient::pause() {
  const base::Instant end = now() + kRetryPause;
  while (now() < end && !world_.is_interrupted()) world_.real().run_turn(kAdminTurn);
}

}  // namespace lockstep
