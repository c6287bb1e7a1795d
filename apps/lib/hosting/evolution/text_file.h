// apps/lib/hosting/evolution/text_file.h: reads a text file that a person has saved.
#pragma once

#include <string>

#include "core/base/result.h"

namespace hosting::evolution::inline lockstep_internal {

// Reads a file, and cleans its text with clean_text() (apps/lib/hosting/settings/file_text.h). The path `-` is the standard input. An error does not
// name the path.
base::Result<std::string> read_text_file(const std::string& path);

}  // namespace hosting::evolution
