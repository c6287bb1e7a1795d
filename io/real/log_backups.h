// io/real/log_backups.h: names, compresses and deletes rotated log files, as etcd's logging library does.
//
//   etcd.log  ->  etcd-2006-01-02T15-04-05.000.log  ->  etcd-2006-01-02T15-04-05.000.log.gz
//
// A backup is deleted when it is too old or there are too many.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/time.h"

namespace io::real::inline lockstep_internal {

// The keys of --log-rotation-config-json.
struct LogRotation {
  std::uint64_t bytes_max = 100U << 20U;  // the size limit of the current file
  std::uint64_t days_max = 0;             // the age limit of a backup; 0: no limit
  std::uint64_t backups_max = 0;          // 0: no limit
  bool uses_local_time = false;           // in file names
  bool compresses = false;
};

std::string backup_name(const std::string& path, base::WallTime time, bool uses_local_time);

// Deletes the expired backups of the log `path` and compresses the others. The next call retries whatever fails.
void tidy_backups(const std::string& path, const LogRotation& rotation, base::WallTime now);

}  // namespace io::real
