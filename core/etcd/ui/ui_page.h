// core/etcd/ui/ui_page.h: lockstepd's /ui.
#pragma once

#include <string_view>

#include "core/node/ui/ui_page.h"

namespace etcd::inline lockstep_internal {

// core/node/ui/assemble.py generates these from the files in this directory.
extern const std::string_view kUiPage;
extern const std::string_view kUiPolicy;

class UiPage final : public node::UiPage {
 public:
  UiPage() : node::UiPage(kUiPage, kUiPolicy) {}
};

}  // namespace etcd
