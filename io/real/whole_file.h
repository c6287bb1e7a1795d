// io/real/whole_file.h: reads or writes a whole file in one blocking call.
//
// These are for programs and their threads; a member's state goes through io::Disk. An error has the code of error_of() (errors.h), and its
// text is `cannot read PATH: REASON` or `cannot write PATH: REASON`.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace io::real::inline lockstep_internal {

// The default limit ends the reading of an endless file, such as /dev/zero. A longer input fails with `invalid`.
inline constexpr std::size_t kWholeFileMebibytesMax = 1024;

// Pipes and the files of /proc work too. A directory is an error.
base::Result<std::string> read_file(const std::string& path, std::size_t mebibytes_max = kWholeFileMebibytesMax);
// Reads from the descriptor's position. The text of an error is only the reason.
base::Result<std::string> read_to_end(int descriptor, std::size_t mebibytes_max = kWholeFileMebibytesMax);

// Creates or truncates the file. A new file gets `mode` without the bits of the umask. After a failure, the file may be incomplete.
base::Status write_file(const std::string& path, std::string_view bytes, mode_t mode = 0666);
// Writes and syncs PATH.part, and renames it. After a failure, a kill or a power loss, the file has its old content or all of the new one.
base::Status replace_file(const std::string& path, std::string_view bytes);

}  // namespace io::real
