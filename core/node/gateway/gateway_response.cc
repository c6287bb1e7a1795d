#include "core/node/gateway/gateway_response.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/node/gateway/json.h"
#include "core/rpc/http_syntax.h"

namespace node::inline lockstep_internal {
namespace {

// A handler's message may hold anything. Clients reject a header with control characters, with spaces at either end, or of a great length.
// The body has the whole message.
std::string as_header_value(std::string_view message) {
  constexpr std::size_t kValueBytesMax = 1U << 10U;
  std::string value(message.substr(0, kValueBytesMax));
  std::replace_if(value.begin(), value.end(), rpc::is_control, ' ');
  return std::string(base::trimmed(value));
}

}  // namespace

int http_status_of(rpc::StatusCode code) {
  switch (code) {
    case rpc::StatusCode::ok: return 200;
    case rpc::StatusCode::invalid_argument:
    case rpc::StatusCode::failed_precondition:
    case rpc::StatusCode::out_of_range: return 400;
    case rpc::StatusCode::unauthenticated: return 401;
    case rpc::StatusCode::permission_denied: return 403;
    case rpc::StatusCode::not_found: return 404;
    case rpc::StatusCode::already_exists:
    case rpc::StatusCode::aborted: return 409;
    case rpc::StatusCode::resource_exhausted: return 429;
    case rpc::StatusCode::cancelled: return 499;
    case rpc::StatusCode::unimplemented: return 501;
    case rpc::StatusCode::unavailable: return 503;
    case rpc::StatusCode::deadline_exceeded: return 504;
    case rpc::StatusCode::unknown:
    case rpc::StatusCode::internal:
    case rpc::StatusCode::data_loss: return 500;
  }
  return 500;
}

rpc::HttpResponse gateway_answer(std::string json) {
  rpc::HttpResponse response;
  response.content_type = "application/json";
  response.headers = {{"Grpc-Metadata-Content-Type", "application/grpc"}};
  response.body = std::move(json);
  return response;
}

rpc::HttpResponse gateway_error(const rpc::Status& status) {
  rpc::HttpResponse response;
  response.status = http_status_of(status.code);
  response.content_type = "application/json";
  response.body = error_as_json(static_cast<int>(status.code), status.message);
  if (status.code == rpc::StatusCode::unauthenticated) response.headers = {{"WWW-Authenticate", as_header_value(status.message)}};
  return response;
}

}  // namespace node
