// core/node/ui/ui_page.h: serves /ui, the status page for operators.
//
// The page is static. The browser fetches all data from the JSON gateway and the endpoints under /ui/, as the user who logged in on the
// page. On a port without the gateway, the page shows only metrics. Keys, values and names are untrusted, so the scripts insert them as
// text and never as HTML.
#pragma once

#include <string_view>

#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

class UiPage : public rpc::HttpHandler {
 public:
  // assemble.py generates both from the application's files and those in this directory.
  UiPage(std::string_view page, std::string_view policy) : page_(page), policy_(policy) {}
  virtual ~UiPage() = default;
  void handle(rpc::HttpCall& call) override;

 private:
  const std::string_view page_;
  const std::string_view policy_;  // the Content-Security-Policy
};

}  // namespace node
