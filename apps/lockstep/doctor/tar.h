// apps/lockstep/doctor/tar.h: writes a few small files as a tar archive (POSIX.1-1988, ustar).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep {

struct TarFile {
  std::string name;  // 100 bytes at most
  std::string content;
};

// Every file gets the modification time `time` (Unix seconds) and mode 0600.
std::string tar_of(const std::vector<TarFile>& files, std::int64_t time);

}  // namespace lockstep
