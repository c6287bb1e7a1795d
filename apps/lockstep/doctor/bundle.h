// apps/lockstep/doctor/bundle.h: writes a support bundle, one archive with the diagnostics of a cluster.
//
// The bundle contains no keys or values. From the members' command lines it includes only flags that cannot contain a secret.
#pragma once

#include <string>
#include <vector>

#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/finding.h"
#include "apps/lockstep/doctor/tar.h"
#include "core/base/result.h"
#include "io/real/descriptor.h"

namespace lockstep {

std::vector<TarFile> bundle_of(const ClusterFacts& facts, const Findings& findings);

// Returns one flag per line, as `--name=a`. A flag that is not known to be harmless is redacted.
std::string harmless_flags(const std::vector<std::string>& command_line);

// A new FILE.tar.gz. It never overwrites an existing file.
class BundleFile {
 public:
  // Call it before querying the cluster, so that an existing file is reported immediately.
  static base::Result<BundleFile> create(const std::string& path);
  BundleFile(BundleFile&&) = default;
  BundleFile& operator=(BundleFile&&) = delete;
  // Removes the file unless write() succeeded.
  ~BundleFile();

  base::Status write(const std::vector<TarFile>& files, std::int64_t time);

 private:
  BundleFile(std::string path, io::real::Descriptor file) : path_(std::move(path)), file_(std::move(file)) {}

  std::string path_;
  io::real::Descriptor file_;  // closed after write() or a move
};

}  // namespace lockstep
