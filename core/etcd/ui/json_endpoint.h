// core/etcd/ui/json_endpoint.h: builds the JSON responses of the endpoints under /ui/.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/rpc/http.h"

namespace etcd {

// Strings may contain any bytes. Invalid UTF-8 is replaced with U+FFFD.
rpc::HttpResponse json_page(const nlohmann::json& page);

}  // namespace etcd
