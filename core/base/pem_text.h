// core/base/pem_text.h: normalizes certificate and key files so that a PEM parser can read them.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace base::inline lockstep_internal {

// Returns the lines of a file without a byte order mark, indentation, empty lines or the other line endings that editors and templates
// produce. The encodings are those of decoded_text() (utf8.h). An error is to follow the file's name.
Result<std::string> pem_lines(std::string_view bytes);

// Describes, for an error message, what `lines` contain instead of `wanted`: "has no private key (found a PEM block of type
// `CERTIFICATE`)".
std::string pem_lacks(std::string_view lines, std::string_view wanted);

}  // namespace base
