// core/rpc/http_router.h: routes a plain HTTP request to its handler, for any HTTP version.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/http.h"

namespace rpc::inline lockstep_internal {

class HttpRouter {
 public:
  // Requires: `path` begins with `/` and is not registered yet.
  void add(std::string_view path, HttpHandler& handler);
  // When this returns, the call has a response or a handler holds it. Before the handler runs, `headers` receives the headers that any
  // response to this request must have.
  void serve(HttpCall& call, HttpAccess* access, std::vector<HttpHeader>& headers) const;

 private:
  std::map<std::string, HttpHandler*, std::less<>> pages_;
};

// Prepares the refusal of a request that no handler has seen. A browser shows it to its page only if it has the CORS headers.
void add_access_headers(HttpResponse& refusal, const HttpCall& call, HttpAccess* access);

}  // namespace rpc
