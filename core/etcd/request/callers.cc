#include "core/etcd/request/callers.h"

#include <optional>
#include <utility>

#include "core/base/mark.h"
#include "core/base/number.h"
#include "core/etcd/work.h"

namespace etcd::inline lockstep_internal {

namespace {

std::optional<std::string_view> token_of(const rpc::CallContext& call) {
  constexpr std::string_view kBearer = "Bearer ";
  std::optional<std::string_view> token = call.metadata("token");
  if (!token) token = call.metadata("authorization");
  if (token && token->starts_with(kBearer)) token->remove_prefix(kBearer.size());
  return token;
}

// The log index in a simple token, or nullopt if the token is malformed.
std::optional<base::LogIndex> index_in(std::string_view token) {
  const std::size_t dot = token.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::optional<std::uint64_t> index = base::parse_number<std::uint64_t>(token.substr(dot + 1));
  return index ? std::optional(base::LogIndex(*index)) : std::nullopt;
}

}  // namespace

Callers::Callers(const io::World& world, const ServerConfig& config, StateMachine& machine)
    : world_(world),
      config_(config.auth),
      has_json_gateway_(config.has_json_gateway),
      signed_max_(config.tuning.limits.verified_tokens_max),
      machine_(machine),
      tokens_(world, config.auth.token_ttl, config.tuning.limits.tokens_per_scan) {
  machine.set_login_listener(this);
}

// If authentication is still on, the cause is an installed snapshot.
void Callers::on_all_tokens_void() {
  if (tokens_.count() > 0 && machine_.users().is_enabled()) world_.observer.reached(base::Mark::tokens_lost_at_install);
  tokens_.forget_all();
}

// A token can be ahead even while authentication is off here, because this member may still lack the entry that enables it.
bool Callers::is_ahead(const rpc::CallContext& call) {
  const std::optional<std::string_view> token = token_of(call);
  if (!token) return false;
  if (config_.tokens != nullptr) {
    const Users& users = machine_.users();
    const std::optional<node::Credential> claimed = find_signed(*token);
    // Disabling raises the revision, and enabling does not.
    return claimed && (claimed->auth_revision > users.revision() || (claimed->auth_revision == users.revision() && !users.is_enabled()));
  }
  const std::optional<base::LogIndex> index = index_in(*token);
  return world_.random.replay_hook().verdict(index && *index > machine_.applied());
}

std::optional<node::Credential> Callers::find(std::string_view token) {
  if (config_.tokens != nullptr) return find_signed(token);
  std::optional<std::string> user = tokens_.find(token);
  if (!user) return std::nullopt;
  return node::Credential{std::move(*user), machine_.users().revision()};
}

std::optional<node::Credential> Callers::find_signed(std::string_view token) {
  const base::WallTime now = world_.clock.wall_now();
  const auto known = signed_.find(token);
  const bool is_known = known != signed_.end() && now < known->second.expires;
  io::ReplayHook& replay_hook = world_.random.replay_hook();
  if (!replay_hook.verdict(is_known)) world_.loop.budget().pay(work::kTokenChecked);
  std::optional<node::Credential> found = is_known ? known->second.credential : read_signed(token, now);
  if (!replay_hook.verdict(found.has_value())) return std::nullopt;
  if (!found) found.emplace();
  found->user = replay_hook.text(std::move(found->user));
  found->auth_revision = replay_hook.number(found->auth_revision);
  return found;
}

std::optional<node::Credential> Callers::read_signed(std::string_view token, base::WallTime now) {
  std::optional<TokenClaims> claims = config_.tokens->read(token, now);
  // No token lets a client act as a member.
  if (!claims || claims->credential.auth_revision == kMemberRevision) return std::nullopt;
  if (signed_.size() >= signed_max_) signed_.clear();
  return signed_.insert_or_assign(std::string(token), std::move(*claims)).first->second.credential;
}

std::expected<node::Credential, ErrorId> Callers::identify(const rpc::CallContext& call) {
  if (!machine_.users().is_enabled()) return node::Credential();
  if (const std::optional<std::string_view> token = token_of(call)) {
    std::optional<node::Credential> credential = find(*token);
    if (!credential) return std::unexpected(ErrorId::invalid_auth_token);
    return std::move(*credential);
  }
  // A gateway's certificate does not identify the gateway's client.
  const bool has_name = config_.has_users_of_certificates && !call.verified_identity().empty() && !call.metadata("grpcgateway-accept");
  if (has_name) return node::Credential{std::string(call.verified_identity()), machine_.users().revision()};
  return node::Credential();
}

std::expected<Access, ErrorId> Callers::access_of(const rpc::CallContext& call) {
  std::expected<node::Credential, ErrorId> credential = identify(call);
  if (!credential) return std::unexpected(credential.error());
  return access_of(*credential);
}

std::expected<Access, ErrorId> Callers::access_without_waiting(const rpc::CallContext& call) {
  if (machine_.users().is_enabled() && is_ahead(call)) return std::unexpected(ErrorId::login_not_applied);
  return access_of(call);
}

// A login command names its user itself.
std::expected<node::Credential, node::ErrorId> Callers::author_of(const rpc::CallContext& call, std::string_view command) {
  if (command.front() == static_cast<char>(CommandKind::login)) return node::Credential();
  return identify(call);
}

std::optional<rpc::HttpResponse> Callers::refused_over_tls(const rpc::HttpCall& call) {
  const std::string_view path = call.request().path;
  const bool is_for_gateway = has_json_gateway_ && (path.starts_with("/v3/") || path.starts_with("/v3beta/"));
  if (!is_for_gateway || !config_.has_users_of_certificates || call.verified_identity().empty() || !machine_.users().is_enabled())
    return std::nullopt;
  return rpc::http_error(400, "CommonName of client sending a request against gateway will be ignored and not used as expected");
}

std::optional<node::ErrorId> Callers::refused_as_admin(const rpc::CallContext& call) {
  const std::expected<Access, ErrorId> access = access_of(call);
  return access ? access->as_admin() : access.error();
}

std::optional<node::ErrorId> Callers::refused_as_any_user(const rpc::CallContext& call) {
  const std::expected<Access, ErrorId> access = access_of(call);
  return access ? access->as_any_user() : access.error();
}

}  // namespace etcd
