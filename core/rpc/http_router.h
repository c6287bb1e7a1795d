// core/rpc/http_router.h: which handler answers a request for a page, whatever version of HTTP it came by.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/http.h"

namespace rpc {

class HttpRouter {
 public:
  // Requires: `path` begins with `/` and is not there yet.
  void add(std::string_view path, HttpHandler& handler);
  // The call is answered when this returns, or a handler keeps it. `headers` get those that its answer has in any case, before that.
  void serve(HttpCall& call, HttpAccess* access, std::vector<HttpHeader>& headers) const;

 private:
  std::map<std::string, HttpHandler*, std::less<>> pages_;
};

}  // namespace rpc
