// core/etcd/ui/ui_page.h: serves /ui, the status page for operators.
//
// The page is static. The browser fetches all data from the JSON gateway and the endpoints under /ui/, as the user who logged in on the
// page. On a port without the gateway, the page shows only metrics. Keys, values and names are untrusted, so the scripts insert them as
// text and never as HTML.
#pragma once

#include <string_view>

#include "core/rpc/http.h"

namespace etcd {

// assemble.py generates these from the files in this directory.
extern const std::string_view kUiPage;
extern const std::string_view kUiPolicy;

class UiPage final : public rpc::HttpHandler {
 public:
  void handle(rpc::HttpCall& call) override;
};

}  // namespace etcd
