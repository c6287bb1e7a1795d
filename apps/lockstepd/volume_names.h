// apps/lockstepd/volume_names.h: what stands in a data directory and is nobody's data.
//
// A volume of its own is often the data directory itself, and storage puts names of its own into its root, or into any folder: `lost+found`,
// `.snapshot`, `.nfs0000…`. Charts keep notes about the member there.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "io/forwarding_disk.h"

namespace lockstepd {

// Storage puts this name there, or a chart does. Not a dot file that marks a home or a source tree: that would be the wrong directory.
bool is_of_volume(std::string_view name);

// The files of a member without such names. They stand in `wal/` as well, where the log would take them for damage.
class VolumeDisk final : public io::ForwardingDisk {
 public:
  // `disk` outlives it.
  explicit VolumeDisk(io::Disk& disk) : ForwardingDisk(disk) {}

  base::Result<std::vector<std::string>> list(std::string_view directory) override;
};

}  // namespace lockstepd
