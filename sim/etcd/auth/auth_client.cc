#include "sim/etcd/auth/auth_client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/cluster.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/node/parse.h"
#include "sim/etcd/auth/signed_tokens.h"
#include "sim/etcd/text/message_bytes.h"
#include "sim/node/client/outcome.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::CommandKind;

constexpr base::Duration kAskAgainDelay = std::chrono::milliseconds(100);
constexpr base::Duration kLookWhenDone = std::chrono::minutes(1);
// A client that cannot log in tries another server for every line, and may wait at a dead machine each time. Lines that are still overdue
// this far into the recovery phase are dropped.
constexpr base::Duration kDropsOverdueAfter = std::chrono::seconds(20);
constexpr std::uint32_t kShowsFormer = 8;          // one line in this many uses an earlier token
constexpr std::uint32_t kForges = 13;              // one line in this many sends a forgery of its JWT
constexpr std::uint32_t kMovesBehindLogin = 2;     // the client switches servers after one login in this many
constexpr std::uint32_t kFirstOfAuth = 1'000'000;  // above the numbers of the plan's lines

ServerChoiceOptions auth_servers(const ClientSetting& setting, base::Duration faults_until) {
  return {setting.servers, faults_until, setting.broken, "auth-client-server", "auth-client-next-server"};
}

std::string range_end_in(const AuthLine& line, std::size_t place) {
  if (line.words.size() <= place) return {};
  return line.words[place] == "*" ? std::string("\0", 1) : line.words[place];
}

std::int64_t number_in(const AuthLine& line, std::size_t place) {
  const std::optional<std::int64_t> number = base::parse_number<std::int64_t>(line.words[place]);
  ASSERT(number.has_value());
  return *number;
}

authpb::Permission::Type type_of(const std::string& word) {
  return word == "read" ? authpb::Permission::READ : word == "write" ? authpb::Permission::WRITE : authpb::Permission::READWRITE;
}

AuthRequest change(std::string_view path, CommandKind kind, std::string bytes) { return {path, std::move(bytes), kind, false}; }

// Builds a request for the Auth service, or for a service that reports a member's state.
AuthRequest request_in(const AuthLine& line) {
  const std::vector<std::string>& words = line.words;
  switch (line.verb) {
    case AuthVerb::members: return {"/etcdserverpb.Cluster/MemberList", bytes_of<etcdserverpb::MemberListRequest>(), {}, true};
    case AuthVerb::alarms: return {"/etcdserverpb.Maintenance/Alarm", bytes_of<etcdserverpb::AlarmRequest>(), {}, true};
    case AuthVerb::member_status: return {"/etcdserverpb.Maintenance/Status", bytes_of<etcdserverpb::StatusRequest>(), {}, true};
    case AuthVerb::status: return {"/etcdserverpb.Auth/AuthStatus", bytes_of<etcdserverpb::AuthStatusRequest>()};
    case AuthVerb::user_list: return {"/etcdserverpb.Auth/UserList", bytes_of<etcdserverpb::AuthUserListRequest>()};
    case AuthVerb::role_list: return {"/etcdserverpb.Auth/RoleList", bytes_of<etcdserverpb::AuthRoleListRequest>()};
    case AuthVerb::user_get:
      return {"/etcdserverpb.Auth/UserGet", bytes_of<etcdserverpb::AuthUserGetRequest>([&](auto& request) { request.set_name(words[0]); })};
    case AuthVerb::role_get:
      return {"/etcdserverpb.Auth/RoleGet", bytes_of<etcdserverpb::AuthRoleGetRequest>([&](auto& request) { request.set_role(words[0]); })};
    case AuthVerb::enable:
      return change("/etcdserverpb.Auth/AuthEnable", CommandKind::auth_enable, bytes_of<etcdserverpb::AuthEnableRequest>());
    case AuthVerb::disable:
      return change("/etcdserverpb.Auth/AuthDisable", CommandKind::auth_disable, bytes_of<etcdserverpb::AuthDisableRequest>());
    case AuthVerb::user_add:
      return change("/etcdserverpb.Auth/UserAdd", CommandKind::user_add, bytes_of<etcdserverpb::AuthUserAddRequest>([&](auto& request) {
                      request.set_name(words[0]);
                      if (words[1] == "none") request.mutable_options()->set_no_password(true);
                      else request.set_password(words[1]);
                    }));
    case AuthVerb::user_delete:
      return change("/etcdserverpb.Auth/UserDelete", CommandKind::user_delete,
                    bytes_of<etcdserverpb::AuthUserDeleteRequest>([&](auto& request) { request.set_name(words[0]); }));
    case AuthVerb::password:
      return change("/etcdserverpb.Auth/UserChangePassword", CommandKind::user_change_password,
                    bytes_of<etcdserverpb::AuthUserChangePasswordRequest>([&](auto& request) {
                      request.set_name(words[0]);
                      request.set_password(words[1]);
                    }));
    case AuthVerb::user_grant:
      return change("/etcdserverpb.Auth/UserGrantRole", CommandKind::user_grant_role,
                    bytes_of<etcdserverpb::AuthUserGrantRoleRequest>([&](auto& request) {
                      request.set_user(words[0]);
                      request.set_role(words[1]);
                    }));
    case AuthVerb::user_revoke:
      return change("/etcdserverpb.Auth/UserRevokeRole", CommandKind::user_revoke_role,
                    bytes_of<etcdserverpb::AuthUserRevokeRoleRequest>([&](auto& request) {
                      request.set_name(words[0]);
                      request.set_role(words[1]);
                    }));
    case AuthVerb::role_add:
      return change("/etcdserverpb.Auth/RoleAdd", CommandKind::role_add,
                    bytes_of<etcdserverpb::AuthRoleAddRequest>([&](auto& request) { request.set_name(words[0]); }));
    case AuthVerb::role_delete:
      return change("/etcdserverpb.Auth/RoleDelete", CommandKind::role_delete,
                    bytes_of<etcdserverpb::AuthRoleDeleteRequest>([&](auto& request) { request.set_role(words[0]); }));
    case AuthVerb::permit:
      return change("/etcdserverpb.Auth/RoleGrantPermission", CommandKind::role_grant_permission,
                    bytes_of<etcdserverpb::AuthRoleGrantPermissionRequest>([&](auto& request) {
                      request.set_name(words[0]);
                      request.mutable_perm()->set_permtype(type_of(words[1]));
                      request.mutable_perm()->set_key(words[2]);
                      request.mutable_perm()->set_range_end(range_end_in(line, 3));
                    }));
    case AuthVerb::forbid:
      return change("/etcdserverpb.Auth/RoleRevokePermission", CommandKind::role_revoke_permission,
                    bytes_of<etcdserverpb::AuthRoleRevokePermissionRequest>([&](auto& request) {
                      request.set_role(words[0]);
                      request.set_key(words[1]);
                      request.set_range_end(range_end_in(line, 2));
                    }));
    case AuthVerb::lease_grant:
      return {"/etcdserverpb.Lease/LeaseGrant", bytes_of<etcdserverpb::LeaseGrantRequest>([&](auto& request) {
                request.set_id(number_in(line, 0));
                request.set_ttl(number_in(line, 1));
              }),
              CommandKind::lease_grant, true};
    case AuthVerb::lease_revoke:
      return {"/etcdserverpb.Lease/LeaseRevoke",
              bytes_of<etcdserverpb::LeaseRevokeRequest>([&](auto& request) { request.set_id(number_in(line, 0)); }),
              CommandKind::lease_revoke, true};
    case AuthVerb::lease_keep:
      return {"/etcdserverpb.Lease/LeaseKeepAlive",
              bytes_of<etcdserverpb::LeaseKeepAliveRequest>([&](auto& request) { request.set_id(number_in(line, 0)); }),
              {},
              true};
    case AuthVerb::lease_look:
      return {"/etcdserverpb.Lease/LeaseTimeToLive",
              bytes_of<etcdserverpb::LeaseTimeToLiveRequest>([&](auto& request) {
                request.set_id(number_in(line, 0));
                request.set_keys(words.size() > 1);
              }),
              {},
              true};
    case AuthVerb::lease_list: return {"/etcdserverpb.Lease/LeaseLeases", bytes_of<etcdserverpb::LeaseLeasesRequest>(), {}, true};
    case AuthVerb::watch:
      return {"/etcdserverpb.Watch/Watch",
              bytes_of<etcdserverpb::WatchRequest>([&](auto& request) {
                request.mutable_create_request()->set_key(words[0]);
                request.mutable_create_request()->set_range_end(range_end_in(line, 1));
              }),
              {},
              true};
    case AuthVerb::kv:
    case AuthVerb::login:
    case AuthVerb::forget:
    case AuthVerb::move: break;
  }
  ASSERT(false && "no request of its own");
  return {};
}

LeaseAsked lease_request_kind(AuthVerb verb) {
  if (verb == AuthVerb::lease_grant) return LeaseAsked::grant;
  if (verb == AuthVerb::lease_revoke) return LeaseAsked::revoke;
  if (verb == AuthVerb::lease_keep) return LeaseAsked::renew;
  return verb == AuthVerb::lease_look ? LeaseAsked::look : LeaseAsked::list;
}

bool is_lease_verb(AuthVerb verb) { return verb >= AuthVerb::lease_grant && verb <= AuthVerb::lease_list; }
bool is_change(AuthVerb verb) { return verb >= AuthVerb::enable && verb != AuthVerb::status; }

// Whether the operation may return stale data. A transaction that reads nothing always may (kv_oracle.cc).
bool reads_stale(const KvOperation& operation) {
  if (operation.kind != OperationKind::txn) return operation.is_serializable || operation.kind != OperationKind::get;
  const auto is_stale = [](const KvOperation& one) { return one.kind == OperationKind::get && one.is_serializable; };
  return std::ranges::all_of(operation.success, is_stale) && std::ranges::all_of(operation.failure, is_stale);
}

// Whether a retry would get the same response if nothing changes. Only a lagging member fails to recognise root.
bool is_decided(const AuthLine& line, const rpc::Status& status) {
  if (status.code == rpc::StatusCode::ok) return true;
  if (status.message == ::etcd::wire_error(::etcd::ErrorId::user_empty).text) return line.user != "root";
  return !is_no_answer(status) && meaning_of(status) != ErrorMeaning::refused && status.code != rpc::StatusCode::unauthenticated;
}

std::optional<CommandKind> command_of(const KvOperation& operation, bool is_write) {
  if (operation.kind == OperationKind::put) return CommandKind::put;
  if (operation.kind == OperationKind::erase) return CommandKind::delete_range;
  return operation.kind == OperationKind::txn && is_write ? std::optional(CommandKind::txn) : std::nullopt;
}

}  // namespace

AuthClient::AuthClient(const io::World& world, ClientSetting setting, base::Duration faults_until,
                       const std::vector<ScheduledAuthLine>& lines, AuthOracles judges, bool& is_finished)
    : world_(world),
      setting_(std::move(setting)),
      faults_until_(faults_until),
      oracles_(judges),
      is_finished_(is_finished),
      lines_(lines.begin(), lines.end()),
      caller_(world, auth_servers(setting_, faults_until), setting_.request_timeout, setting_.waits()) {
  std::stable_sort(lines_.begin(), lines_.end(), [](const ScheduledAuthLine& a, const ScheduledAuthLine& b) { return a.at < b.at; });
  is_finished_ = lines_.empty();
}

// --- running the lines --------------------------------------------------------------------------------

void AuthClient::run_next_line() {
  if (now() >= faults_until_ && !std::exchange(has_seen_calm_, true)) caller_.on_calm();
  if (is_asking_) return;
  base::Instant next = world_.clock.now() + kLookWhenDone;
  if (!lines_.empty()) next = std::max(base::Instant(lines_.front().at), next_at_);
  if (!lines_.empty() && next <= world_.clock.now()) {
    is_asking_ = true;
    return do_line(lines_.front());
  }
  if (!has_seen_calm_) next = std::min(next, base::Instant(faults_until_));
  world_.clock.arm(timer_, next);
}

void AuthClient::run_next_line_after(base::Duration delay) {
  is_asking_ = false;
  next_at_ = world_.clock.now() + delay;
  world_.clock.arm(timer_, next_at_);
}

void AuthClient::do_line(const ScheduledAuthLine& scheduled) {
  const AuthLine& line = scheduled.line;
  if (!must_be_decided(scheduled) && now() >= faults_until_ + kDropsOverdueAfter) return end(scheduled, {});
  if (line.verb == AuthVerb::login) return log_in(scheduled, line.words[0]);
  if (line.verb == AuthVerb::forget || line.verb == AuthVerb::move) {
    line.verb == AuthVerb::move ? caller_.go_elsewhere() : drop_token(line.user);
    return end(scheduled, {});
  }
  const bool needs_token = line.known_by == KnownBy::password && tokens_.count(line.user) == 0 && oracles_.users.newest().is_enabled();
  if (needs_token && !std::exchange(has_logged_in_, true)) {
    return log_in(scheduled, oracles_.users.password_of(line.user, {"w0", "w1", "w2"}));
  }
  send_line_request(scheduled);
}

AuthQuery AuthClient::make_query(const ScheduledAuthLine& scheduled, AuthRequest request) const {
  AuthQuery question;
  question.by = {setting_.client, scheduled.number};
  question.timeline_name = question.by;
  question.words = to_text(scheduled.line);
  question.request = std::move(request);
  if (scheduled.line.known_by == KnownBy::certificate) question.user = scheduled.line.user;
  const auto former = former_tokens_.find(scheduled.line.user);
  const bool is_late = scheduled.number % kShowsFormer == 0 && former != former_tokens_.end() && !must_be_decided(scheduled);
  const auto token = is_late ? former : tokens_.find(scheduled.line.user);
  if (scheduled.line.known_by == KnownBy::password && (is_late || token != tokens_.end())) {
    question.user = scheduled.line.user;
    question.token = token->second;
    if (token->second.claims && scheduled.number % kForges == 0 && !must_be_decided(scheduled)) {
      question.token->text = forged(token->second.text, scheduled.number / kForges);
      question.token->is_forged = true;
    }
  }
  question.wall_time = world_.clock.wall_now();
  question.machine = caller_.server();
  return question;
}

// The client may switch servers before it sends the request.
void AuthClient::send(const ScheduledAuthLine& scheduled, AuthRequest request, Caller::Then judge) {
  AuthQuery asked = make_query(scheduled, std::move(request));
  const bool is_reported_elsewhere = scheduled.line.verb == AuthVerb::kv;  // the KV oracle reports these
  if (is_reported_elsewhere) asked.timeline_name.number = kFirstOfAuth + requests_ - 1;
  oracles_.users.ask(asked, now());
  if (!is_reported_elsewhere) report_request(scheduled, asked.words);
  caller_.use_token(asked.token ? asked.token->text : std::string());
  const Caller::Then then = [this, scheduled, asked, is_reported_elsewhere, judge = std::move(judge)](const rpc::Status& status,
                                                                                                      std::string_view answer) {
    rpc::Status said = status;
    if (asked.request.path.ends_with("Watch/Watch") && status.code == rpc::StatusCode::ok) {
      etcdserverpb::WatchResponse response;
      if (node::parse(response, answer) && response.canceled()) said = {rpc::StatusCode::permission_denied, response.cancel_reason()};
    }
    if (!is_reported_elsewhere) report_response(scheduled, said);
    if (said.code == rpc::StatusCode::ok) {
      oracles_.users.on_answer(asked, answer, now());
      judge(said, answer);
    } else if (!oracles_.users.on_error(asked, said, now())) {
      judge(said, answer);
    } else {
      judge({rpc::StatusCode::permission_denied, said.message}, {});
      const auto token = tokens_.find(scheduled.line.user);
      const bool is_old = asked.token && asked.token->claims && said.message == ::etcd::wire_error(::etcd::ErrorId::auth_old_revision).text;
      const bool is_void = is_old || said.message == ::etcd::wire_error(::etcd::ErrorId::invalid_auth_token).text;
      if (is_void && asked.token && token != tokens_.end() && token->second.text == asked.token->text) drop_token(scheduled.line.user);
    }
    end(scheduled, said);
  };
  if (scheduled.line.verb == AuthVerb::watch) return caller_.ask_stream(asked.request.path, asked.request.bytes, then);
  caller_.ask(asked.request.path, asked.request.bytes, then);
}

// --- the run's timeline -------------------------------------------------------------------------------

void AuthClient::report_request(const ScheduledAuthLine& scheduled, const std::string& words) {
  if (setting_.listener != nullptr) setting_.listener->on_asked({setting_.client, scheduled.number}, words);
}

void AuthClient::report_response(const ScheduledAuthLine& scheduled, const rpc::Status& status) {
  if (setting_.listener == nullptr) return;
  const OperationName name{setting_.client, scheduled.number};
  if (status.code == rpc::StatusCode::ok) return setting_.listener->on_ended(name, OperationEnd::answered, "done");
  const bool is_unknown = meaning_of(status) == ErrorMeaning::unknown;
  setting_.listener->on_ended(name, is_unknown ? OperationEnd::unknown : OperationEnd::refused, rpc::to_text(status));
}

bool AuthClient::must_be_decided(const ScheduledAuthLine& scheduled) const {
  return is_change(scheduled.line.verb) || scheduled.at >= faults_until_;
}

void AuthClient::end(const ScheduledAuthLine& scheduled, const rpc::Status& status) {
  has_logged_in_ = false;
  if (must_be_decided(scheduled) && !is_decided(scheduled.line, status)) return run_next_line_after(kAskAgainDelay);
  lines_.pop_front();
  is_finished_ = lines_.empty();
  run_next_line_after({});
}

void AuthClient::drop_token(const std::string& user) {
  const auto token = tokens_.find(user);
  if (token == tokens_.end()) return;
  former_tokens_.insert_or_assign(user, std::move(token->second));
  tokens_.erase(token);
}

// --- requests -----------------------------------------------------------------------------------------

void AuthClient::log_in(const ScheduledAuthLine& scheduled, const std::string& password) {
  AuthRequest request{"/etcdserverpb.Auth/Authenticate", bytes_of<etcdserverpb::AuthenticateRequest>([&](auto& login) {
                        login.set_name(scheduled.line.user);
                        login.set_password(password);
                      })};
  AuthQuery asked = make_query(scheduled, std::move(request));
  asked.user.clear();
  asked.token.reset();
  oracles_.users.ask(asked, now());
  report_request(scheduled, "log in as " + scheduled.line.user);
  caller_.use_token({});
  caller_.ask(asked.request.path, asked.request.bytes, [this, scheduled, asked](const rpc::Status& status, std::string_view answer) {
    report_response(scheduled, status);
    if (status.code == rpc::StatusCode::ok) {
      if (std::optional<HeldToken> token = oracles_.users.on_login(asked, answer, now())) {
        drop_token(scheduled.line.user);
        tokens_.insert_or_assign(scheduled.line.user, std::move(*token));
      }
      if (++logins_ % kMovesBehindLogin == 0) caller_.go_elsewhere();
    } else {
      oracles_.users.on_error(asked, status, now());
    }
    if (scheduled.line.verb == AuthVerb::login) return end(scheduled, {});
    // Each failure switches servers. With two servers the client would always log in at the dead one, and reach the other without a token.
    if (must_be_decided(scheduled) && is_no_answer(status)) return end(scheduled, status);
    run_next_line_after({});  // continues with the line, whatever the result
  });
}

void AuthClient::send_line_request(const ScheduledAuthLine& scheduled) {
  if (scheduled.line.verb == AuthVerb::kv) return send_kv_request(scheduled);
  AuthRequest request = request_in(scheduled.line);
  if (is_lease_verb(scheduled.line.verb)) return send_lease_request(scheduled, std::move(request));
  send(scheduled, std::move(request), [](const rpc::Status&, std::string_view) {});
}

void AuthClient::send_kv_request(const ScheduledAuthLine& scheduled) {
  const KvOperation& operation = scheduled.line.operation;
  const Request request = oracles_.answers.send(setting_.client, kFirstOfAuth + requests_++, operation);
  AuthRequest asked{request.wire.path, request.wire.bytes, command_of(operation, request.wire.is_write), reads_stale(operation)};
  send(scheduled, std::move(asked), [this, request](const rpc::Status& status, std::string_view answer) {
    if (status.code == rpc::StatusCode::ok) return oracles_.answers.on_answer(request, answer);
    const bool is_forbidden = status.code == rpc::StatusCode::permission_denied;
    is_forbidden ? oracles_.answers.on_forbidden(request, status) : oracles_.answers.on_error(request, status);
  });
}

void AuthClient::send_lease_request(const ScheduledAuthLine& scheduled, AuthRequest request) {
  const AuthLine& line = scheduled.line;
  const std::int64_t lease = line.words.empty() ? 0 : number_in(line, 0);
  const std::int64_t ttl = line.verb == AuthVerb::lease_grant ? number_in(line, 1) : 0;
  const LeaseQuestion question = oracles_.leases.ask({setting_.client, scheduled.number}, lease_request_kind(line.verb), lease, now());
  const bool has_keys = line.words.size() > 1;
  send(scheduled, std::move(request), [this, question, ttl, has_keys](const rpc::Status& status, std::string_view answer) {
    if (status.code == rpc::StatusCode::permission_denied) return oracles_.leases.on_refused(question);
    if (status.code != rpc::StatusCode::ok) return oracles_.leases.on_error(question, status);
    const auto read = [&](auto response, const auto& judge) {
      if (!node::parse(response, answer))
        return oracles_.leases.accuse(question, LeaseGuarantee::answered, "the response cannot be parsed");
      judge(response);
    };
    switch (question.what) {
      case LeaseAsked::grant:
        return read(etcdserverpb::LeaseGrantResponse(), [&](const auto& response) { oracles_.leases.on_granted(question, ttl, response); });
      case LeaseAsked::renew:
        return read(etcdserverpb::LeaseKeepAliveResponse(),
                    [&](const auto& response) { oracles_.leases.on_renewed(question, response, now()); });
      case LeaseAsked::look:
        return read(etcdserverpb::LeaseTimeToLiveResponse(),
                    [&](const auto& response) { oracles_.leases.on_sampled(question, has_keys, response, now()); });
      case LeaseAsked::list:
        return read(etcdserverpb::LeaseLeasesResponse(), [&](const auto& response) { oracles_.leases.on_listed(question, response); });
      case LeaseAsked::revoke: return oracles_.leases.on_revoked(question);
    }
  });
}

}  // namespace sim::etcd
