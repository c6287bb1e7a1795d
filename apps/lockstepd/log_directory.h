// apps/lockstepd/log_directory.h: --wal-dir, a directory of its own for the log.
//
// In the data directory `wal` is then a symbolic link to it, the one that `lockstep snapshot restore --wal-dir` makes, too. So a member finds its
// log without the flag as well, and a flag that names another place than the link is noticed.
//
// Nothing is moved: where the log stands elsewhere, the start is refused with the command that moves it.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/descriptor.h"

namespace lockstepd {

// Whether a member creates this name in its data directory, besides `wal` and the marker (etcd_files.h).
bool is_made_by_member(std::string_view name);

// The directory that `wal` has to be a link to, absolute. Empty if --wal-dir needs no link: it is empty, names the data directory or its
// `wal`, or names a place that cannot exist beside the member's files. Refuses a parent of the data directory.
base::Result<std::string> log_link_target(const std::string& data_directory, const std::string& log_directory);

// Creates the directory and its parents where they are missing, and makes their names durable.
base::Status make_log_directory(const std::string& directory);

// Whether the member can have its log there, and what has to happen for that. Changes nothing.
struct LogPlace {
  std::string directory;    // absolute
  bool has_log = false;     // of this member
  bool needs_link = false;  // `wal` of the data directory leads there not yet
};
// `log_directory` empty: the log is where `wal` leads. `invalid`, in one line that says what to do.
base::Result<LogPlace> look_at_log_directory(const std::string& data_directory, const std::string& log_directory);

// Before the member opens its files, and while its data directory is locked: makes the directory and the link where they are missing. What is
// returned keeps other processes out of the directory for as long as it lives. `log_directory` empty: it stands where `wal` leads.
base::Result<io::real::Descriptor> use_log_directory(const std::string& data_directory, const std::string& log_directory);

}  // namespace lockstepd
