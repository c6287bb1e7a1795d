// apps/lib/flight/copy_on_write_disk.h: the member's disk, which notifies the recordings before it changes a file that they share.
//
// Only jobs write pages, truncate files and open WAL files, so the event loop never waits for this. A call that fails for lack of space
// costs the recordings, and is tried once more.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/flight/kept_recordings.h"
#include "io/forwarding_disk.h"

namespace flight::inline lockstep_internal {

class CopyOnWriteDisk final : public io::ForwardingDisk {
 public:
  // Both references must outlive this object.
  CopyOnWriteDisk(io::Disk& disk, const std::string& data_directory, KeptRecordings& recordings)
      : ForwardingDisk(disk), root_(data_directory + "/"), recordings_(recordings) {}

  // The WAL and the stores. Call both before the member opens any file.
  base::Result<MemberFiles> member_files();
  // Links the recording's files to the member's, or copies them across file systems.
  base::Status link_into(const Recording& recording);

  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view path) override;
  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override;
  base::Status create_directory(std::string_view path) override;
  base::Status rename(std::string_view from, std::string_view to) override;
  base::Status remove(std::string_view path) override;

 private:
  class File;

  std::optional<FileStatus> find_shared(std::string_view path) const;
  template <typename Call>
  auto with_priority(const Call& call);

  const std::string root_;
  KeptRecordings& recordings_;
};

}  // namespace flight
