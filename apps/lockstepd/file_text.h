// apps/lockstepd/file_text.h: text as people's editors save it, made clean.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace lockstepd {

// UTF-8 without a byte-order mark, with lines that end in `\n` alone. UTF-16 is recognised by its mark, or by the zero bytes between its letters.
// `invalid`: another encoding, with the line.
base::Result<std::string> clean_text(std::string_view bytes);

}  // namespace lockstepd
