// core/etcd/ui/json_endpoint.h: how the pages below /ui/ answer the scripts of /ui.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/rpc/http.h"

namespace etcd {

// Texts may have any bytes: what is no UTF-8 is replaced.
rpc::HttpResponse json_page(const nlohmann::json& page);

}  // namespace etcd
