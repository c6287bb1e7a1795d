// apps/lib/hosting/directory/log_directory.h: implements --wal-dir, which puts the WAL in a separate directory.
//
// `wal` in the data directory is then a symbolic link to that directory; `lockstep snapshot restore --wal-dir` creates the same link. So a
// member finds its WAL even without the flag, and notices when the flag and the link disagree.
//
// The daemon never moves a WAL. If the WAL is in another place, the start fails with an error that gives the command to move it.
#pragma once

#include <string>
#include <string_view>

#include "apps/lib/hosting/settings/program.h"
#include "core/base/result.h"
#include "io/real/descriptor.h"

namespace hosting::inline lockstep_internal {

// Whether a member creates this name in its data directory, besides `wal` and the markers (markers.h).
bool is_made_by_member(std::string_view name);

// Returns the absolute directory that `wal` must link to. Returns an empty string if no link is needed: --wal-dir is empty, names the data
// directory or its `wal`, or names a path that cannot exist beside the member's files. Rejects a parent of the data directory.
base::Result<std::string> log_link_target(const std::string& data_directory, const std::string& log_directory);

// Creates the directory and its parents where they are missing, and makes their names durable.
base::Status make_log_directory(const std::string& directory);

// Where the member's WAL is, and what must be done before the member can use it.
struct LogPlace {
  std::string directory;    // absolute
  bool has_log = false;     // the directory contains this member's WAL
  bool needs_link = false;  // `wal` in the data directory does not point there yet
};
// Checks the directory without changing anything. If `log_directory` is empty, the WAL is wherever `wal` points. Fails with `invalid` and
// one line of advice.
base::Result<LogPlace> look_at_log_directory(const Program& program, const std::string& data_directory, const std::string& log_directory);

// Creates the directory and the link if they are missing. Call it with the data directory locked, before the member opens its files. The
// returned descriptor locks the directory against other processes. If `log_directory` is empty, the WAL is wherever `wal` points.
base::Result<io::real::Descriptor> use_log_directory(const Program& program, const std::string& data_directory,
                                                     const std::string& log_directory);

}  // namespace hosting
