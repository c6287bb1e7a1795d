// apps/lib/hosting/directory/markers.h: the files that say whose a data directory is.
//
// etcd, lockstepd and each service would ignore or misread the others' files, and serve an empty or an old store.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/data_directory.h"

namespace hosting::inline lockstep_internal {

// Holds the service's full name and a newline. lockstepd's directories do not have it.
inline constexpr std::string_view kServiceFile = "service";

// Returns the name in the directory's file `service`, or an empty string if there is no valid one.
std::string service_of(const std::filesystem::path& data_directory);
// Creates that file durably if it is missing. Call it before the directory gets any data.
base::Status write_service_file(const io::real::DataDirectory& directory, const std::string& service);

// etcd keeps its data in a directory of this name, and cannot start if the name belongs to a file: our marker.
inline constexpr std::string_view kEtcdDirectory = "member";
// The marker if --wal-dir needs `member` as a directory. etcd refuses a data directory that has both names.
inline constexpr std::string_view kSecondMarker = "proxy";

// Any small plain file with a marker's name counts, since a crash may have cut its text short.
bool is_marker(const std::filesystem::path& path);

// Creates the marker if it is missing, and makes it durable. Call it before the directory gets any data.
base::Status write_marker(const io::real::DataDirectory& directory);

// A service's directory has this file while its member's latest start had --force-new-cluster. A flag that stays in the configuration would
// otherwise drop all other members again at any later restart.
inline constexpr std::string_view kForcedStartFile = "forced-start";

// Records durably whether this start is forced. It fails if the previous one was too.
base::Status record_start(const io::real::DataDirectory& directory, bool is_forced);

}  // namespace hosting
