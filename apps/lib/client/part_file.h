// apps/lib/client/part_file.h: replaces a file atomically, by writing `NAME.part` and renaming it when it is complete.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/descriptor.h"
#include "io/real/writeback.h"

namespace lockstep {

class PartFile {
 public:
  // Creates the file, which only its owner may read. Fails with `unavailable` if another process is writing it.
  static base::Result<PartFile> create(const std::string& path);
  PartFile(PartFile&&) = default;
  PartFile& operator=(PartFile&&) = delete;
  // Removes an unfinished file.
  ~PartFile();

  base::Status write(std::string_view bytes);
  // A library that needs a path may write the file instead of write().
  std::string part_path() const { return path_ + ".part"; }
  bool is_empty() const { return is_empty_; }
  // Syncs and renames the file. Requires: no earlier call has failed.
  base::Status finish();

 private:
  PartFile(std::string path, io::real::Descriptor file) : path_(std::move(path)), file_(std::move(file)) {}

  std::string path_;
  io::real::Descriptor file_;  // holds the lock; closed after finish() or a move
  io::real::Writeback writeback_;
  bool is_empty_ = true;
};

}  // namespace lockstep
