// apps/lockstep/snapshot/part_file.h: a file that takes its name once it is whole. Until then it is `NAME.part`, and what has the name stays.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/descriptor.h"

namespace lockstep {

class PartFile {
 public:
  // Only its owner may read it. unavailable: somebody else is writing it at the moment.
  static base::Result<PartFile> create(const std::string& path);
  PartFile(PartFile&&) = default;
  PartFile& operator=(PartFile&&) = delete;
  // Removes what did not become whole.
  ~PartFile();

  base::Status write(std::string_view bytes);
  // Durable, under its name. Requires: nothing has failed.
  base::Status finish();

 private:
  PartFile(std::string path, io::real::Descriptor file) : path_(std::move(path)), file_(std::move(file)) {}
  std::string part_path() const { return path_ + ".part"; }

  std::string path_;
  io::real::Descriptor file_;  // and the lock on it; closed: it is whole, or was moved from
};

}  // namespace lockstep
