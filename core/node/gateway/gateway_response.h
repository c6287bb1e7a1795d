// core/node/gateway/gateway_response.h: the gateway's HTTP responses, for success and for errors (behaviour reference §10.3).
#pragma once

#include <string>

#include "core/rpc/http.h"
#include "core/rpc/status.h"

namespace node::inline lockstep_internal {

// 404 for NOT_FOUND, and so on.
int http_status_of(rpc::StatusCode code);

rpc::HttpResponse gateway_answer(std::string json);
rpc::HttpResponse gateway_error(const rpc::Status& status);

}  // namespace node
