#include "core/node/ui/ui_page.h"

#include <string>
#include <utility>

namespace node::inline lockstep_internal {

void UiPage::handle(rpc::HttpCall& call) {
  const std::string& method = call.request().method;
  if (method != "GET" && method != "HEAD") return call.respond(rpc::http_method_not_allowed("GET"));
  rpc::HttpResponse response;
  response.content_type = "text/html; charset=utf-8";
  response.headers = {{"Content-Security-Policy", std::string(policy_)},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Referrer-Policy", "no-referrer"},
                      {"Cache-Control", "no-cache"}};
  response.body = page_;
  call.respond(std::move(response));
}

}  // namespace node
