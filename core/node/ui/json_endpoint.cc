#include "core/node/ui/json_endpoint.h"

#include <nlohmann/json.hpp>
#include <utility>

namespace node::inline lockstep_internal {

rpc::HttpResponse json_page(const nlohmann::json& page) {
  return json_text_page(page.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

rpc::HttpResponse json_text_page(std::string json) {
  rpc::HttpResponse response;
  response.content_type = "application/json; charset=utf-8";
  response.headers = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};
  response.body = std::move(json);
  return response;
}

}  // namespace node
