// io/real/tls/file_bytes.h: reads a small file from outside the data directory, such as a certificate.
#pragma once

#include <string>

#include "core/base/result.h"

namespace io::real::tls::inline lockstep_internal {

// Reads the whole file. An error names the file.
base::Result<std::string> read_bytes(const std::string& file);

}  // namespace io::real::tls
