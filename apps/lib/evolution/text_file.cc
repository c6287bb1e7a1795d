#include "apps/lib/evolution/text_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>

#include "apps/lib/settings/file_text.h"
#include "io/real/descriptor.h"
#include "io/real/errors.h"

namespace hosting::evolution::inline lockstep_internal {

base::Result<std::string> read_text_file(const std::string& path) {
  constexpr std::size_t kTextBytesMax = 16U << 20U;
  const io::real::Descriptor file(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return base::fail(errno == ENOENT ? base::Code::not_found : base::Code::io, io::real::reason_text(errno));

  std::string bytes;
  std::array<char, 1U << 16U> piece{};
  while (bytes.size() <= kTextBytesMax) {
    const ssize_t count = ::read(file.get(), piece.data(), piece.size());
    if (count == 0) return clean_text(bytes);
    if (count > 0) bytes.append(piece.data(), static_cast<std::size_t>(count));
    else if (errno != EINTR) return base::fail(base::Code::io, io::real::reason_text(errno));
  }
  return base::fail(base::Code::invalid, "it has more than 16 MiB");
}

}  // namespace hosting::evolution
