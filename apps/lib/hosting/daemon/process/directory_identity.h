// apps/lib/hosting/daemon/process/directory_identity.h: recognises the directories that a running member uses.
//
// A member works through descriptors, so it does not notice when its directories are renamed, unmounted or deleted. A restart opens them by
// their paths, and would take whatever it finds there for a new member.
#pragma once

#include <string>

#include "apps/lib/flight/file_calls.h"
#include "core/base/result.h"
#include "io/real/data_directory.h"

namespace hosting::inline lockstep_internal {

struct DirectoryIdentity {
  flight::FileId data;
  flight::FileId wal;  // zeros if there is no such directory
};

DirectoryIdentity identify(const io::real::DataDirectory& directory);

// Whether a new process would open these directories at `data_path`.
base::Status check_paths(const DirectoryIdentity& identity, const std::string& data_path);
// Whether a restart within the process, which keeps the data directory open, would find the same WAL.
base::Status check_wal(const DirectoryIdentity& identity, const io::real::DataDirectory& directory);
// Fails if this process has a file of its WAL or its store open that has been deleted.
base::Status check_open_files(const std::string& data_path);

}  // namespace hosting
