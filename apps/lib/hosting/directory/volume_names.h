// apps/lib/hosting/directory/volume_names.h: recognizes entries in a data directory that belong to the volume, not to the member.
//
// The data directory is often the root of a dedicated volume. Storage systems create their own entries there or in any directory, such as
// `lost+found`, `.snapshot` and `.nfs0000…`. Helm charts keep notes about the member there.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/forwarding_disk.h"

namespace hosting::inline lockstep_internal {

// Whether a storage system or a chart creates this name. Dot files that indicate a home directory or a source tree do not count, because
// they suggest a wrong --data-dir.
bool is_of_volume(std::string_view name);

// A disk whose listings omit those names. They also appear in `wal/`, where the WAL would treat them as damage.
class VolumeDisk final : public io::ForwardingDisk {
 public:
  // `disk` must outlive this object.
  explicit VolumeDisk(io::Disk& disk) : ForwardingDisk(disk) {}

  base::Result<std::vector<std::string>> list(std::string_view directory) override;
};

}  // namespace hosting
