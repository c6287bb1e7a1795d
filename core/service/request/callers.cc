#include "core/service/request/callers.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/base/utf8.h"
#include "core/service/command.h"
#include "core/service/protocol.h"
#include "io/work_list.h"
#include "lockstep/outbox.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::size_t kVerdictBytesMax = 1024;
constexpr std::uint64_t kPiecesPerAuthentication = 4;  // about as long as verifying an RSA signature

constexpr node::WireError kUnauthenticated{rpc::StatusCode::unauthenticated,
                                           "lockstep: the service does not accept the call's credentials"};

constexpr node::WireError kNoAdministrator{
    rpc::StatusCode::permission_denied,
    "lockstep: permission denied, because the client is no administrator; use the member's data directory as the endpoint (it has the "
    "socket admin.sock), or credentials whose name is in its --admin-names"};

Answer bad_authenticator(const std::string& what) {
  return Answer::error(failure(rpc::StatusCode::internal, "the service's authenticator " + what));
}

}  // namespace

bool is_credential(std::string_view name) {
  return (name.starts_with("x-") && name.size() >= 5) || name.ends_with("authorization") || name.ends_with("token") ||
         name.ends_with("api-key");
}

bool CredentialRedaction::is_secret_header(std::string_view name) const {
  constexpr std::string_view kGatewayPrefix = "grpc-metadata-";
  if (name.starts_with(kGatewayPrefix)) name.remove_prefix(kGatewayPrefix.size());
  return is_credential(name) || Redaction::is_secret_header(name);
}

Answer Callers::authenticate(const rpc::CallContext& call, std::string_view certificate_name, base::WallTime now) const {
  if (!*authenticator_ || !**authenticator_) return bad_authenticator("is not set up; restart this member, and see its error");
  std::string forbidden;
  lockstep::Metadata metadata([&](std::string_view name) -> std::optional<std::string_view> {
    if (is_credential(name) && name == base::lower(name)) return call.metadata(name);
    forbidden = name;
    return std::nullopt;
  });
  metadata.certificate_name = certificate_name;
  metadata.wall_time += base::Duration(now.nanoseconds);
  bool has_returned = false;
  const lockstep::Result<std::string> caller = lockstep::detail::run_outside_handlers([&] {
    // It has no crash record, because disabling it would shut out all clients and operators.
    const WatchedHandler watched(watch_, {"authenticator", "authenticate_with()"});
    lockstep::Result<std::string> returned = (**authenticator_)(metadata);
    has_returned = true;
    return returned;
  });
  // The exception's text may quote the credential.
  if (!has_returned) return bad_authenticator("threw an exception; it must return an error instead, and cannot use tables or metrics");
  if (!forbidden.empty()) {
    return bad_authenticator("reads the header \"" + base::to_valid_utf8(forbidden) +
                             "\"; use a lower-case name that begins with `x-`, or ends with `authorization`, `token` or `api-key`");
  }
  // A handler would copy the name into a message, which could then not be read.
  if (caller && !base::is_utf8(*caller)) {
    return Answer::error(failure(rpc::StatusCode::unauthenticated, "the caller's name is not UTF-8"));
  }
  if (caller && caller->size() > kVerdictBytesMax) return bad_authenticator("returned a name of more than 1024 bytes");
  if (caller) {
    Answer name;
    name.begin_response() += *caller;
    return name;
  }
  // No code may turn a rejection into a success.
  const bool is_valid = caller.error().code >= lockstep::Code::cancelled && caller.error().code <= lockstep::Code::unauthenticated;
  return Answer::error({static_cast<rpc::StatusCode>(is_valid ? caller.error().code : lockstep::Code::unauthenticated),
                        base::to_valid_utf8(std::string_view(caller.error().message).substr(0, kVerdictBytesMax))});
}

// A recording has placeholders instead of the credentials, so a replay takes the recorded verdict.
std::expected<std::string, rpc::Status> Callers::identify(const rpc::CallContext& call) {
  if (!authenticator_) return std::string(call.verified_identity());
  world_.loop.budget().pay(io::Work::piece_parsed, kPiecesPerAuthentication);
  const base::WallTime now = world_.clock.wall_now();
  const std::string_view certificate_name = call.verified_identity();
  io::ReplayHook& hook = world_.random.replay_hook();
  Answer own = hook.is_replaying() ? bad_authenticator("has no recorded verdict") : authenticate(call, certificate_name, now);
  const Answer verdict = Answer::decode(hook.text(own.take_encoded()));
  if (verdict.is(Answer::Kind::response)) return std::string(verdict.payload());
  return std::unexpected(verdict.status());
}

// The log says who has edited rows, also if a token has made that client an administrator.
std::expected<node::Credential, node::ErrorId> Callers::author_of(const rpc::CallContext& call, std::string_view command) {
  const bool is_edit = command.starts_with(static_cast<char>(CommandKind::edit));
  if (!is_edit || has_admin_connection(call)) return node::Credential{std::string(call.verified_identity()), 0};
  std::expected<std::string, rpc::Status> caller = identify(call);
  if (!caller) return std::unexpected(node::ErrorId(kUnauthenticated));
  return node::Credential{std::move(*caller), 0};
}

bool Callers::is_admin(std::string_view name) const {
  return !name.empty() && name != kUnixSocketAdmin && std::find(admins_.begin(), admins_.end(), name) != admins_.end();
}

bool Callers::has_admin_connection(const rpc::CallContext& call) const {
  if (call.connection() == kLocalConnection || is_admin(call.verified_identity())) return true;
  if (is_admin_peer_ && is_admin_peer_(call.peer_text())) return true;
  const bool trusts_sockets = std::find(admins_.begin(), admins_.end(), kUnixSocketAdmin) != admins_.end();
  return trusts_sockets && io::is_unix_socket({call.peer_text(), 0});
}

std::optional<node::ErrorId> Callers::refused_as_admin(const rpc::CallContext& call) {
  if (has_admin_connection(call)) return std::nullopt;
  const std::expected<std::string, rpc::Status> caller = identify(call);
  if (!caller) return unauthenticated(caller.error());
  return is_admin(*caller) ? std::nullopt : std::optional(node::ErrorId(kNoAdministrator));
}

std::optional<node::ErrorId> Callers::refused_as_any_user(const rpc::CallContext& call) {
  if (!authenticator_ || has_admin_connection(call)) return std::nullopt;
  const std::expected<std::string, rpc::Status> caller = identify(call);
  return caller ? std::nullopt : std::optional(unauthenticated(caller.error()));
}

node::ErrorId Callers::unauthenticated(const rpc::Status& cause) {
  refusal_ = std::string(kUnauthenticated.text) + ": " + cause.message;
  return node::WireError{kUnauthenticated.code, refusal_};
}

}  // namespace service
