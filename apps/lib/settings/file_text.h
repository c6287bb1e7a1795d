// apps/lib/settings/file_text.h: normalizes the encoding and line endings of a text file.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Returns UTF-8 without a byte-order mark and with `\n` line endings. Recognizes UTF-16 by its byte-order mark or by the zero bytes between
// its letters. For any other encoding it fails with `invalid` and the line number.
base::Result<std::string> clean_text(std::string_view bytes);

}  // namespace hosting
