// apps/lib/hosting/settings/log_options.h: reads the logging flags and opens the log outputs (behaviour reference §11.1, §11.8).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/hosting/settings/command_line.h"
#include "core/base/result.h"
#include "io/real/log_backups.h"
#include "io/real/log_line.h"
#include "io/real/log_writer.h"

namespace hosting::inline lockstep_internal {

struct LogOptions {
  std::vector<std::string> outputs = {"default"};  // without duplicates
  io::real::LogFormat format = io::real::LogFormat::json;
  std::optional<io::real::LogRotation> rotation;          // requires a single log file
  std::shared_ptr<io::real::LogWriter> writer = nullptr;  // null until the log is opened
  std::string program = {};                               // identifies the lines in the journal
};

// Rejects invalid settings with etcd's error messages.
Parsed<LogOptions> read_log(const Settings& settings);

bool has_log_files(const LogOptions& options);

// Checks that the log files could be opened, as far as that is possible without creating them.
base::Status look_at_log(const LogOptions& options);
base::Result<std::vector<std::unique_ptr<io::real::LogTarget>>> open_log_targets(const LogOptions& options);
// Opens the log of the whole process, for which SIGABRT waits.
base::Result<std::shared_ptr<io::real::LogWriter>> open_log(const LogOptions& options);

}  // namespace hosting
