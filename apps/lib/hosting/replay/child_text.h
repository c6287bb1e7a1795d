// apps/lib/hosting/replay/child_text.h: runs a function in a child process, so that a crash in it does not end the caller.
#pragma once

#include <functional>
#include <string>

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Returns the result of `work`. If the child dies instead, the error describes how, and includes its last output on stderr.
base::Result<std::string> text_from_child(const std::function<std::string()>& work);
// Call it from anywhere within `work` to exit the child as if `work` had returned `text`.
[[noreturn]] void end_child_with(const std::string& text);

}  // namespace hosting
