// core/node/ui/json_endpoint.h: builds the JSON responses of the endpoints under /ui/.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

// Strings may contain any bytes. Invalid UTF-8 is replaced with U+FFFD.
rpc::HttpResponse json_page(const nlohmann::json& page);
// Builds the response for text that is JSON already.
rpc::HttpResponse json_text_page(std::string json);

}  // namespace node
