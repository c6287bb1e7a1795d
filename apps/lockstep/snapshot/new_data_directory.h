// apps/lockstep/snapshot/new_data_directory.h: creates the data directory for a restore. It never changes existing data, and cleans up after a failure.
#pragma once

#include <string>
#include <utility>

#include "core/base/result.h"
#include "io/real/data_directory.h"

namespace lockstep {

class NewDataDirectory {
 public:
  // Fails with etcd's messages if `path` is not empty or `log_path` exists. With an empty `log_path`, the WAL is stored in `path`.
  // `service` is the full name of the service that will own the directory, or empty for lockstepd.
  static base::Result<NewDataDirectory> create(const std::string& path, const std::string& log_path, const std::string& service = "");
  NewDataDirectory(NewDataDirectory&& other) noexcept
      : directory_(std::move(other.directory_)),
        log_path_(std::exchange(other.log_path_, "")),
        is_made_here_(other.is_made_here_),
        is_kept_(std::exchange(other.is_kept_, true)) {}
  // Removes what create() made, unless keep() was called.
  ~NewDataDirectory();

  const io::real::DataDirectory& directory() const { return directory_; }
  // Call when the restore has succeeded.
  void keep() { is_kept_ = true; }

 private:
  NewDataDirectory(io::real::DataDirectory directory, bool is_made_here) : directory_(std::move(directory)), is_made_here_(is_made_here) {}
  base::Status prepare(const std::string& log_path, const std::string& service);

  io::real::DataDirectory directory_;
  std::string log_path_;  // a separate WAL directory that create() made
  bool is_made_here_;
  bool is_kept_ = false;
};

}  // namespace lockstep
