#include "apps/lib/hosting/evolution/text_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>

#include "apps/lib/hosting/settings/file_text.h"
#include "io/real/descriptor.h"
#include "io/real/errors.h"
#include "io/real/whole_file.h"

namespace hosting::evolution::inline lockstep_internal {

base::Result<std::string> read_text_file(const std::string& path) {
  constexpr std::size_t kTextMebibytesMax = 16;
  const io::real::Descriptor file(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return base::fail(errno == ENOENT ? base::Code::not_found : base::Code::io, io::real::reason_text(errno));

  const base::Result<std::string> bytes = io::real::read_to_end(file.get(), kTextMebibytesMax);
  return bytes ? clean_text(*bytes) : bytes;
}

}  // namespace hosting::evolution
