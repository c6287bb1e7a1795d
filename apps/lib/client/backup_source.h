// apps/lib/client/backup_source.h: a local backup file, opened read-only.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "core/base/result.h"
#include "core/base/source.h"
#include "io/real/descriptor.h"

namespace lockstep {

class BackupSource final : public base::Source {
 public:
  // `path` is only for errors.
  BackupSource(std::string path, io::real::Descriptor file) : path_(std::move(path)), file_(std::move(file)) {}
  // An error names the path.
  static base::Result<BackupSource> open(const std::string& path);

  base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override;
  base::Result<std::uint64_t> size() override;
  const io::real::Descriptor& descriptor() const { return file_; }

 private:
  std::string path_;
  io::real::Descriptor file_;
};

}  // namespace lockstep
