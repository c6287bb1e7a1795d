#include "core/etcd/ui/json_endpoint.h"

#include <nlohmann/json.hpp>

namespace etcd {

rpc::HttpResponse json_page(const nlohmann::json& page) {
  rpc::HttpResponse response;
  response.content_type = "application/json; charset=utf-8";
  response.headers = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};
  response.body = page.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  return response;
}

}  // namespace etcd
