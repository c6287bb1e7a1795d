// core/service/request/callers.h: identifies a service's clients, and decides which of them may change its cluster and take backups.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/redaction/redaction.h"
#include "core/node/request/authenticator.h"
#include "core/service/answer.h"
#include "core/service/state/observers.h"
#include "io/world.h"
#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

// Among the administrators' names, this one stands for every client on a Unix socket. The socket's file permissions then control access.
inline constexpr std::string_view kUnixSocketAdmin = "unix:";

// Whether an authenticator may read this header (lockstep::Metadata::get()).
bool is_credential(std::string_view name);

class Callers final : public node::Authenticator {
 public:
  // `admins` are common names of client certificates, or names that the service's authenticator returns. The only other administrators are
  // this process and the clients that `is_admin_peer` accepts (Options::is_admin_peer).
  Callers(const io::World& world, const lockstep::detail::Definition& definition, std::vector<std::string> admins,
          std::function<bool(std::string_view)> is_admin_peer, HandlerWatch* watch)
      : world_(world),
        authenticator_(definition.authenticator),
        admins_(std::move(admins)),
        is_admin_peer_(std::move(is_admin_peer)),
        watch_(watch) {}

  // Returns lockstep::Read::caller, or the error for the client.
  std::expected<std::string, rpc::Status> identify(const rpc::CallContext& call);

  // Identifies the author of an administrative command, such as an alarm.
  std::expected<node::Credential, node::ErrorId> author_of(const rpc::CallContext& call, std::string_view command) override;
  // These errors quote the authenticator, so their text is valid only until the next call of either function.
  std::optional<node::ErrorId> refused_as_admin(const rpc::CallContext& call) override;
  std::optional<node::ErrorId> refused_as_any_user(const rpc::CallContext& call) override;

 private:
  bool is_admin(std::string_view name) const;
  // Whether the certificate, the socket or the process makes the client an administrator, without the authenticator.
  bool has_admin_connection(const rpc::CallContext& call) const;
  node::ErrorId unauthenticated(const rpc::Status& cause);
  // Returns an answer (core/node/answer.h) with the caller's name. A replay does not call it, so it must not use the world.
  Answer authenticate(const rpc::CallContext& call, std::string_view certificate_name, base::WallTime now) const;

  const io::World& world_;
  const std::optional<lockstep::Result<lockstep::Authenticator>>& authenticator_;
  const std::vector<std::string> admins_;
  const std::function<bool(std::string_view)> is_admin_peer_;
  HandlerWatch* const watch_;  // may be null
  std::string refusal_;        // the text of the last result of unauthenticated()
};

// Keeps all that an authenticator may read out of flight recordings.
class CredentialRedaction final : public node::redaction::Redaction {
 public:
  CredentialRedaction() : Redaction(node::redaction::Scope::secrets) {}
  bool is_secret_header(std::string_view name) const override;
};

}  // namespace service
