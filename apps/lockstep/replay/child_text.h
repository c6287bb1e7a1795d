// apps/lockstep/replay/child_text.h: work in a process of its own, since the code at work may end its process.
#pragma once

#include <functional>
#include <string>

#include "core/base/result.h"

namespace lockstep {

// What `work` returns. An error: how its process ended instead, with its last words.
base::Result<std::string> text_from_child(const std::function<std::string()>& work);
// From anywhere within `work`: as if that returned the text.
[[noreturn]] void end_child_with(const std::string& text);

}  // namespace lockstep
