#include "core/rpc/http_router.h"

#include <utility>

#include "core/base/assert.h"

namespace rpc::inline lockstep_internal {

void HttpRouter::add(std::string_view path, HttpHandler& handler) {
  ASSERT(path.starts_with('/'));
  const bool is_new = pages_.emplace(path, &handler).second;
  ASSERT(is_new);
}

void HttpRouter::serve(HttpCall& call, HttpAccess* access, std::vector<HttpHeader>& headers) const {
  HttpAdmission admission = access == nullptr ? HttpAdmission{} : access->admit(call);
  headers = std::move(admission.headers);
  if (admission.answer) return call.respond(std::move(*admission.answer));
  std::string_view path = call.request().path;
  auto page = pages_.find(path);
  while (page == pages_.end()) {
    const std::size_t slash = path.size() < 2 ? std::string_view::npos : path.find_last_of('/', path.size() - 2);
    if (slash == std::string_view::npos) return call.respond(http_not_found());
    path = path.substr(0, slash + 1);
    page = pages_.find(path);
  }
  page->second->handle(call);
}

void add_access_headers(HttpResponse& refusal, const HttpCall& call, HttpAccess* access) {
  if (access == nullptr || !call.request().header("origin")) return;
  const std::vector<HttpHeader> headers = access->admit(call).headers;
  refusal.headers.insert(refusal.headers.begin(), headers.begin(), headers.end());
}

}  // namespace rpc
