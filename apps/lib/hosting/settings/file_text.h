// apps/lib/hosting/settings/file_text.h: normalizes the encoding and line endings of a text file.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Returns UTF-8 without a byte order mark and with `\n` line endings. The file is UTF-8, or UTF-16 with a byte order mark. Otherwise it
// fails with `invalid`, and the error starts with a line number.
base::Result<std::string> clean_text(std::string_view bytes);

}  // namespace hosting
