#include "sim/etcd/auth/auth_oracle.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/auth_record.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/etcd/auth/passwords.h"
#include "core/node/parse.h"
#include "core/replica/command.h"
#include "sim/etcd/auth/signed_tokens.h"
#include "sim/exemptions.h"
#include "sim/node/client/outcome.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::Author;
using ::etcd::CommandKind;
using ::etcd::ErrorId;
using node::parse;

constexpr std::string_view kAnyKey("\0", 1);

// The errors that concern users and roles.
constexpr std::array kOfUsers = {
    ErrorId::root_user_not_exist,
    ErrorId::root_role_not_exist,
    ErrorId::user_already_exist,
    ErrorId::user_empty,
    ErrorId::user_not_found,
    ErrorId::role_already_exist,
    ErrorId::role_not_found,
    ErrorId::role_empty,
    ErrorId::auth_failed,
    ErrorId::permission_not_given,
    ErrorId::permission_denied,
    ErrorId::role_not_granted,
    ErrorId::permission_not_granted,
    ErrorId::auth_not_enabled,
    ErrorId::invalid_auth_token,
    ErrorId::invalid_auth_mgmt,
    ErrorId::auth_old_revision,
    ErrorId::no_password_user,
};

ModelNo meaning_for_users(const rpc::Status& status) {
  const auto* const known = std::ranges::find_if(kOfUsers, [&](ErrorId id) { return ::etcd::wire_error(id).text == status.message; });
  return known == kOfUsers.end() ? ModelNo() : ModelNo(*known);
}

// Whether the error concerns the member's state or the connection, so that any request may get it. The code UNKNOWN alone does not imply
// that: etcd uses it for every error that has no other code.
bool is_member_failure(const rpc::Status& status) {
  if (status.message == ::etcd::wire_error(ErrorId::corrupt).text) return true;
  const ErrorMeaning meaning = meaning_of(status);
  return meaning == ErrorMeaning::refused || (meaning == ErrorMeaning::unknown && status.code != rpc::StatusCode::unknown);
}

template <typename Message, typename Change>
std::string changed(std::string_view bytes, Change change) {
  Message message;
  if (!parse(message, bytes)) return std::string(bytes);
  change(message);
  return message.SerializeAsString();
}

// A key that is equal for a request and its command: the message without the fields that a member adds.
std::string command_match_key(CommandKind kind, std::string_view bytes) {
  const auto forget_password = [](auto& message) {
    message.clear_password();
    message.clear_hashedpassword();
  };
  std::string out(1, static_cast<char>(kind));
  if (kind == CommandKind::user_add) return out + changed<etcdserverpb::AuthUserAddRequest>(bytes, forget_password);
  if (kind == CommandKind::user_change_password) return out + changed<etcdserverpb::AuthUserChangePasswordRequest>(bytes, forget_password);
  if (kind == CommandKind::lease_grant)
    return out + changed<etcdserverpb::LeaseGrantRequest>(bytes, [](auto& message) { message.clear_ttl(); });
  return out.append(bytes);
}

std::string reason_text(ModelNo no) { return no ? std::string(::etcd::wire_error(*no).text) : "done"; }

}  // namespace

void AuthOracle::report_violation(const AuthQuery& question, const std::string& what) {
  findings_.safety(kName,
                   base::format("client {}, line {} ({}), sent as {}: {}", question.by.client, question.by.number, question.words,
                                question.user.empty() ? "no user" : question.user, what),
                   Subject{question.timeline_name, {}, {}, {}});
}

// --- the log ------------------------------------------------------------------------------------------

void AuthOracle::on_committed(const base::Entry& entry, base::Duration now) {
  times_.push_back(now);
  ASSERT(entry.id.index == last());
  members_.on_committed(last());
  if (entry.kind != base::EntryKind::command) return;
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  const std::optional<::etcd::CommandView> command = record ? ::etcd::decode_command(record->bytes) : std::nullopt;
  if (!command) return;  // the KV oracle reports this
  std::string key = command_match_key(command->kind, command->message);
  if (command->kind == CommandKind::login) {
    lockstep::records::Login login;
    if (parse(login, command->message)) key = login.user();
  }
  commands_[key].push_back({entry.id.index, ::etcd::author_of(record->requester), log_.newest_refusal()});
}

// --- past states --------------------------------------------------------------------------------------

AuthOracle::Moment AuthOracle::moment(const AuthQuery& question, base::LogIndex index) const {
  const UserModel& users = log_.users().at(index);
  Author who;
  if (users.is_enabled() && !question.user.empty()) who.credential = {question.user, users.revision()};
  if (users.is_enabled() && question.token && question.token->claims) who.credential = question.token->claims->credential;
  const KeysOfLease keys = [this, index](std::int64_t lease) {
    KeySet out;
    const auto take = [&](const ModelKeyValue& kv) {
      if (kv.lease == lease) out.insert(kv.key);
    };
    log_.model().for_each(kAnyKey, kAnyKey, log_.position(index)->revision, take);
    return out;
  };
  return {users, index, who, keys};
}

ModelNo AuthOracle::rule(const AuthQuery& question, base::LogIndex index) {
  const Moment at = moment(question, index);
  if (at.users.is_enabled() && is_surely_void(question)) return ErrorId::invalid_auth_token;
  if (at.users.is_enabled() && question.token && !question.token->claims) {
    if (index < question.token->login) return ErrorId::stopped;
    if (!log_.users().is_good(question.token->user, question.token->login, index)) return ErrorId::invalid_auth_token;
  }
  return rule_of_service(question, at);
}

// For a request that is decided in the log, checks only the rules that apply before it is proposed.
ModelNo AuthOracle::rule_of_service(const AuthQuery& question, const Moment& at) {
  const std::string_view path = question.request.path;
  const std::string_view bytes = question.request.bytes;
  const auto is = [&](std::string_view end) { return path.ends_with(end); };
  const UserModel& users = at.users;
  if (is("KV/Range")) {
    etcdserverpb::RangeRequest range;
    ASSERT(parse(range, bytes));
    return users.on_keys(at.who, UserModel::Way::read, range.key(), range.range_end());
  }
  if (is("KV/Txn") && !question.request.command) {
    etcdserverpb::TxnRequest txn;
    ASSERT(parse(txn, bytes));
    return users.on(at.who, txn, at.keys);
  }
  if (is("Watch/Watch")) {
    etcdserverpb::WatchRequest watch;
    ASSERT(parse(watch, bytes));
    return users.on_keys(at.who, UserModel::Way::read, watch.create_request().key(), watch.create_request().range_end());
  }
  const bool is_for_admins = is("KV/Compact") || is("Maintenance/HashKV") || is("Maintenance/MoveLeader") || is("Auth/UserList") ||
                             is("Auth/RoleList") || is("Auth/UserAdd") || is("Auth/UserChangePassword");
  if (is_for_admins) return users.as_admin(at.who);
  if (is("Cluster/MemberList") || is("Maintenance/Alarm") || is("Maintenance/Status") || path.starts_with("/etcdserverpb.Lease/")) {
    if (const ModelNo no = users.as_any_user(at.who)) return no;
  }
  if (is("Lease/LeaseKeepAlive")) {
    etcdserverpb::LeaseKeepAliveRequest renewal;
    ASSERT(parse(renewal, bytes));
    return users.on_keys_of_lease(at.who, UserModel::Way::write, at.keys(renewal.id()));
  }
  if (is("Lease/LeaseTimeToLive")) {
    etcdserverpb::LeaseTimeToLiveRequest look;
    ASSERT(parse(look, bytes));
    return look.keys() ? users.on_keys_of_lease(at.who, UserModel::Way::read, at.keys(look.id())) : ModelNo();
  }
  if (is("Lease/LeaseLeases")) {
    for (const auto& lease : log_.leases().all()) {
      if (const ModelNo no = users.on_keys_of_lease(at.who, UserModel::Way::read, at.keys(lease.first))) return no;
    }
  }
  if (is("Auth/UserGet")) {
    etcdserverpb::AuthUserGetRequest user;
    ASSERT(parse(user, bytes));
    const ModelNo no = users.as_admin(at.who);
    if (no && user.name() != at.who.credential.user) return no;
    return users.users().count(user.name()) > 0 ? ModelNo() : ErrorId::user_not_found;
  }
  if (is("Auth/RoleGet")) {
    etcdserverpb::AuthRoleGetRequest role;
    ASSERT(parse(role, bytes));
    const auto self = users.users().find(at.who.credential.user);
    const ModelNo no = users.as_admin(at.who);
    if (no && (self == users.users().end() || self->second.roles.count(role.role()) == 0)) return no;
    return users.roles().count(role.role()) > 0 ? ModelNo() : ErrorId::role_not_found;
  }
  return is("Auth/Authenticate") ? rule_of_login(question, at) : ModelNo();
}

ModelNo AuthOracle::rule_of_login(const AuthQuery& question, const Moment& at) {
  etcdserverpb::AuthenticateRequest login;
  ASSERT(parse(login, question.request.bytes));
  if (!at.users.is_enabled()) return ErrorId::auth_not_enabled;
  const auto user = at.users.users().find(login.name());
  if (user == at.users.users().end()) return ErrorId::auth_failed;
  if (user->second.has_no_password) return ErrorId::no_password_user;
  return is_right_password(login.password(), user->second.hash) ? ModelNo() : ErrorId::auth_failed;
}

// Whether the contacted member was in a state with this result at some time between request and response, at the given revision if any.
bool AuthOracle::was_so(const AuthQuery& question, ModelNo no, std::optional<std::int64_t> revision) {
  const UserModel* users = nullptr;
  std::int64_t seen = 0;
  const base::LogIndex first = first_of(question);
  for (base::LogIndex index = last_of(question);; index = base::LogIndex(index.value() - 1)) {
    const std::int64_t there = log_.position(index)->revision;
    if (revision && there < *revision) return false;
    const UserModel* const now = &log_.users().at(index);
    const bool is_other = now != users || there != seen;
    if (is_other && (!revision || there == *revision)) {
      users = now;
      seen = there;
      if (rule(question, index) == no) return true;
    }
    if (index <= first) return false;
  }
}

// The leader may report keys that the member has not applied yet. Those keys can also justify a refusal.
bool AuthOracle::may_refuse_for_leader(const AuthQuery& question, ModelNo no) const {
  if (!question.request.path.ends_with("Lease/LeaseTimeToLive")) return false;
  etcdserverpb::LeaseTimeToLiveRequest look;
  ASSERT(parse(look, question.request.bytes));
  const auto& states = log_.users().states();
  const auto begin = std::prev(states.upper_bound(first_of(question)));
  const auto end = states.upper_bound(last_of(question));
  for (base::LogIndex index = last(); look.keys() && index > first_of(question); index = base::LogIndex(index.value() - 1)) {
    const KeySet keys = moment(question, index).keys(look.id());
    const auto refuses = [&](const auto& state) {
      return state.second.on_keys_of_lease(moment(question, state.first).who, UserModel::Way::read, keys) == no;
    };
    if (std::any_of(begin, end, refuses)) return true;
  }
  return false;
}

// Whether the author in the command really sent the request, and the member could have authenticated that user by then.
bool AuthOracle::was_known(const AuthQuery& question, const Author& author) const {
  if (author.credential.auth_revision == 0) return true;  // authentication was off on that member, or the request was anonymous
  if (author.credential.user != question.user) return false;
  if (!question.token) return true;
  if (question.token->claims) return author.credential == question.token->claims->credential && !is_surely_void(question);
  const auto& states = log_.users().states();
  const auto since =
      std::ranges::find_if(states, [&](const auto& one) { return one.second.revision() == author.credential.auth_revision; });
  if (since == states.end()) return false;
  return log_.users().is_good(question.user, question.token->login, std::max(since->first, question.token->login));
}

bool AuthOracle::is_in_log(const AuthQuery& question, ModelNo no) const {
  const auto known = commands_.find(command_match_key(*question.request.command, question.request.bytes));
  return known != commands_.end() && std::ranges::any_of(known->second, [&](const Committed& one) {
           return one.index > question.committed && one.no == no && was_known(question, one.author);
         });
}

// --- the clients --------------------------------------------------------------------------------------

void AuthOracle::ask(AuthQuery& question, base::Duration now) {
  question.at = now;
  question.committed = last();
  question.member = members_.now(question.machine);
}

void AuthOracle::on_answer(const AuthQuery& question, std::string_view answer, base::Duration /*now*/) {
  ++counts_.allowed;
  if (question.token) used_[{question.machine, question.token->text}] = question.at;
  if (question.request.command) {
    if (*question.request.command >= CommandKind::auth_enable) ++counts_.changes;
    if (!is_in_log(question, std::nullopt))
      report_violation(question, "the request took effect, but the users, roles and logins in the log do not permit it");
    return;
  }
  if (question.request.path.ends_with("Lease/LeaseTimeToLive")) {
    etcdserverpb::LeaseTimeToLiveResponse response;
    if (!parse(response, answer)) return;
    // The permission check covers exactly the keys in the response.
    const KeySet told(response.keys().begin(), response.keys().end());
    const base::LogIndex first = first_of(question);
    for (base::LogIndex index = last_of(question);; index = base::LogIndex(index.value() - 1)) {
      const Moment at = moment(question, index);
      if (!at.users.as_any_user(at.who) && !at.users.on_keys_of_lease(at.who, UserModel::Way::read, told)) return;
      if (index <= first) break;
    }
    report_violation(question,
                     "the response lists " + std::to_string(told.size()) + " keys, and the user lacks read permission for some of them");
    return;
  }
  std::optional<std::int64_t> revision;
  etcdserverpb::RangeResponse read;  // every response type has its header in the same field
  const bool is_read = question.request.path.ends_with("KV/Range") || question.request.path.ends_with("KV/Txn");
  if (is_read && read.ParseFromArray(answer.data(), static_cast<int>(answer.size()))) revision = read.header().revision();
  if (was_so(question, std::nullopt, revision)) return;
  report_violation(question, "the request succeeded" + (revision ? " at revision " + std::to_string(*revision) : std::string()) +
                                 ", but the user lacks permission");
}

bool AuthOracle::is_surely_void(const AuthQuery& question) const {
  if (!question.token || !question.token->claims) return false;
  return question.token->is_forged || (rules_.has_true_wall_clocks && question.wall_time >= question.token->claims->expires);
}

// Whether a member may have forgotten the token, although no log entry invalidated it.
bool AuthOracle::may_be_unknown(const AuthQuery& question, base::Duration now) const {
  if (const auto& claims = question.token->claims) {
    const bool is_over = question.wall_time.nanoseconds + (now - question.at).count() >= claims->expires.nanoseconds;
    return is_over || question.token->is_forged || (!rules_.has_true_wall_clocks && findings_.exempt(Exemption::jwt_with_wrong_clocks));
  }
  const base::Duration login = times_[question.token->login.value() - 1];
  if (!members_.remembers(question.machine, question.token->login) && findings_.exempt(Exemption::token_forgotten)) return true;
  const auto used = used_.find({question.machine, question.token->text});
  return rules_.clocks.earliest(used == used_.end() ? login : std::max(login, used->second), rules_.token_ttl) <= now;
}

// A member checks tokens against its own applied state. The other members may be ahead, and may have disabled authentication.
bool AuthOracle::was_void_there(const AuthQuery& question) const {
  if (question.token->claims) return false;
  const base::LogIndex login = question.token->login;
  const base::LogIndex end = std::min(members_.furthest(question.machine), last());
  for (base::LogIndex at = std::max(login, members_.least(question.machine, question.member)); at <= end; at = at.next()) {
    if (log_.users().at(at).is_enabled() && !log_.users().is_good(question.token->user, login, at)) return true;
  }
  return false;
}

bool AuthOracle::on_error(const AuthQuery& question, const rpc::Status& status, base::Duration now) {
  const ModelNo no = meaning_for_users(status);
  if (!no) {
    const bool is_of_auth = question.request.path.starts_with("/etcdserverpb.Auth/");
    if (is_of_auth && !is_member_failure(status))
      report_violation(question, "the member returned an error that no authentication rule produces: " + rpc::to_text(status));
    return false;
  }
  ++counts_.refused;
  const std::string refused = "the member rejected the request: " + reason_text(no);
  if (*no == ErrorId::invalid_auth_token) {
    ++counts_.tokens_void;
    if (!question.token) report_violation(question, refused + ", but the client sent no token");
    else if (!may_be_unknown(question, now) && !was_void_there(question) && !was_so(question, no, std::nullopt))
      report_violation(question, refused + ", but the token is still valid");
    return true;
  }
  if (question.request.command && is_in_log(question, no)) return true;
  if (*no == ErrorId::auth_old_revision && !question.request.command) {
    const bool has_changed = log_.users().states().upper_bound(first_of(question)) != log_.users().states().upper_bound(last_of(question));
    const bool claims_another = question.token && question.token->claims &&
                                question.token->claims->credential.auth_revision != log_.users().at(first_of(question)).revision();
    if (!has_changed && !claims_another) report_violation(question, refused + ", but users and roles did not change during the request");
    return true;
  }
  if (!was_so(question, no, std::nullopt) && !may_refuse_for_leader(question, no))
    report_violation(question, refused + ", but the users and roles in the log do not justify that error");
  return true;
}

// A JWT login leaves no entry in the log.
std::optional<HeldToken> AuthOracle::on_signed_login(const AuthQuery& question, HeldToken token, base::Duration now) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  token.claims = claims_in(token.text);
  if (!token.claims || token.claims->credential.user != token.user) {
    report_violation(question, "the login did not return a JWT for that user");
    return std::nullopt;
  }
  const auto& states = log_.users().states();
  const auto fits = [&](const auto& state) {
    return state.second.revision() == token.claims->credential.auth_revision && !rule_of_login(question, moment(question, state.first));
  };
  if (std::none_of(std::prev(states.upper_bound(question.committed)), states.end(), fits)) {
    report_violation(question,
                     "the JWT claims an auth revision at which the user could not log in, or one that was outdated before the login");
  }
  const std::int64_t signed_at = token.claims->expires.nanoseconds - rules_.token_ttl.count() - question.wall_time.nanoseconds;
  if (rules_.has_true_wall_clocks && (signed_at <= -kSecond || signed_at > (now - question.at).count())) {
    report_violation(question, "the JWT's expiry does not match the configured token TTL");
  }
  return token;
}

std::optional<HeldToken> AuthOracle::on_login(const AuthQuery& question, std::string_view answer, base::Duration now) {
  ++counts_.logins;
  etcdserverpb::AuthenticateResponse response;
  etcdserverpb::AuthenticateRequest request;
  ASSERT(parse(request, question.request.bytes));
  const bool is_read = parse(response, answer);
  if (rules_.signs_tokens) return on_signed_login(question, {response.token(), request.name(), {}}, now);
  const std::size_t dot = response.token().find('.');
  if (!is_read || dot == std::string::npos) {
    report_violation(question, "the login returned no token");
    return std::nullopt;
  }
  const base::LogIndex index(base::leading_number<std::uint64_t>(response.token().substr(dot + 1)).value_or(0));
  const auto& logins = commands_[request.name()];
  const auto login = std::ranges::find_if(logins, [&](const Committed& one) { return one.index == index; });
  if (login == logins.end() || login->no || index <= question.committed) {
    report_violation(question,
                     "the login returned a token for log index " + std::to_string(index.value()) + ", but that entry is not this login");
    return std::nullopt;
  }
  if (rule_of_login(question, moment(question, index))) report_violation(question, "the member accepted a wrong password");
  return HeldToken{response.token(), request.name(), index};
}

bool AuthOracle::is_right_password(const std::string& password, const std::string& hash) {
  const auto [known, is_new] = passwords_.try_emplace({password, hash}, false);
  if (is_new) known->second = ::etcd::is_password(password, hash);
  return known->second;
}

std::string AuthOracle::password_of(const std::string& user, const std::vector<std::string>& candidates) {
  const auto known = newest().users().find(user);
  if (known == newest().users().end()) return {};
  const auto right = std::ranges::find_if(candidates, [&](const std::string& one) { return is_right_password(one, known->second.hash); });
  return right == candidates.end() ? std::string() : *right;
}

}  // namespace sim::etcd
