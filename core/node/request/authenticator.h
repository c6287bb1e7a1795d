// core/node/request/authenticator.h: the interface through which a node asks its application which client may do what.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "core/node/credential.h"
#include "core/node/errors.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

class Authenticator {
 public:
  virtual ~Authenticator() = default;

  // The call's token is newer than what this member has applied, so the member can check it only after a read index.
  virtual bool is_ahead(const rpc::CallContext& /*call*/) { return false; }
  // The author that the log records with this command.
  virtual std::expected<Credential, ErrorId> author_of(const rpc::CallContext& call, std::string_view command) = 0;
  // These return the error if the client may not change the cluster, or may not even read its status.
  virtual std::optional<ErrorId> refused_as_admin(const rpc::CallContext& call) = 0;
  virtual std::optional<ErrorId> refused_as_any_user(const rpc::CallContext& call) = 0;
  // Returns the response if an HTTP request over TLS is rejected before any endpoint sees it.
  virtual std::optional<rpc::HttpResponse> refused_over_tls(const rpc::HttpCall& /*call*/) { return std::nullopt; }
};

}  // namespace node
