// core/etcd/server/http_access.h: what a request by HTTP meets before any page, and before the JSON gateway (behaviour reference §10.2).
//
//   in the clear   its host is not in --host-whitelist                          421
//   by TLS         a certificate names its user, and the gateway knows none     400
//   else           the headers for browsers, by --cors; OPTIONS gets nothing else
//
// The first one is for browsers on this machine or its network: a page of a stranger can have them ask us by a name of his own, whose address he
// has changed to ours. Who uses TLS would notice that.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/etcd/request/service_context.h"
#include "core/rpc/http.h"

namespace etcd {

class HttpAccess final : public rpc::HttpAccess {
 public:
  // `context` outlives it.
  explicit HttpAccess(const ServiceContext& context) : context_(context) {}
  rpc::HttpAdmission admit(const rpc::HttpCall& call) override;

 private:
  void tell(std::string_view host);

  const ServiceContext& context_;
  base::Instant quiet_until_{};  // no line of the log before that
};

// What stands before the port, without the brackets of an IPv6 address.
std::string_view host_without_port(std::string_view host);

}  // namespace etcd
