// core/node/server/http_access.h: the access checks that run before every HTTP endpoint and the JSON gateway (behaviour reference §10.2).
//
//   plain HTTP   the host is not in --host-whitelist                              421
//   TLS          the application's Authenticator rejects the request              400
//   otherwise    CORS headers are added, by --cors; OPTIONS gets only these
//
// The first check prevents DNS rebinding, in which a malicious web page points its own host name at this member's address and has a local
// browser send requests to it. With TLS the browser would reject the certificate.
//
// In etcd an empty list allows everything, and CORS only keeps a page from reading the response. With Tuning::refuses_foreign_pages:
//
//   - A host must be listed, an IP address, `localhost`, or one that the member advertises. No foreign page has such a host.
//   - A request with the header Origin gets 403, unless that origin is listed or is the request's own host. A browser sends the header
//     with every POST and every WebSocket handshake, and no other request changes anything.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/node/request/context.h"
#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

class HttpAccess final : public rpc::HttpAccess {
 public:
  // `context` outlives it.
  explicit HttpAccess(const Context& context) : context_(context) {}
  rpc::HttpAdmission admit(const rpc::HttpCall& call) override;

 private:
  bool is_listed(std::string_view origin) const;
  bool is_from_ui(const rpc::HttpRequest& request, std::string_view origin) const;
  std::vector<rpc::HttpHeader> cors_headers(const rpc::HttpRequest& request) const;
  void log_refusal(std::string_view message, std::string_view field, std::string_view value);

  const Context& context_;
  base::Instant quiet_until_{};  // rate limit for the log message
};

}  // namespace node
