// apps/lib/hosting/replay/scratch_files.h: the temporary copy of a member's files that a replay works on.
//
// The files are created in TMPDIR and unlinked immediately, so nothing is left behind however the replay ends.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "apps/lib/flight/recording.h"
#include "io/recording/medium.h"

namespace hosting::inline lockstep_internal {

class ScratchFiles final : public io::recording::FileCopies {
 public:
  base::Status restore(const flight::Recording& recording);

  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override;
  base::Status rename(std::string_view from, std::string_view to) override;
  base::Status remove(std::string_view path) override;

 private:
  std::map<std::string, flight::Descriptor, std::less<>> files_;
};

}  // namespace hosting
