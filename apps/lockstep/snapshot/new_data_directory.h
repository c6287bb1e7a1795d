// apps/lockstep/snapshot/new_data_directory.h: where a restored member is to stand. Nothing that is there may be touched, and a failure leaves nothing.
#pragma once

#include <string>
#include <utility>

#include "core/base/result.h"
#include "io/real/data_directory.h"

namespace lockstep {

class NewDataDirectory {
 public:
  // Refuses, in etcd's words, a directory that is not empty, and one for the log that is there. `log_path` empty: it stands in `path`.
  static base::Result<NewDataDirectory> create(const std::string& path, const std::string& log_path);
  NewDataDirectory(NewDataDirectory&& other) noexcept
      : directory_(std::move(other.directory_)),
        log_path_(std::exchange(other.log_path_, "")),
        is_made_here_(other.is_made_here_),
        is_kept_(std::exchange(other.is_kept_, true)) {}
  // Unless it is kept, takes away what create() made.
  ~NewDataDirectory();

  const io::real::DataDirectory& directory() const { return directory_; }
  // The member stands in it.
  void keep() { is_kept_ = true; }

 private:
  NewDataDirectory(io::real::DataDirectory directory, bool is_made_here) : directory_(std::move(directory)), is_made_here_(is_made_here) {}
  base::Status prepare(const std::string& log_path);

  io::real::DataDirectory directory_;
  std::string log_path_;  // elsewhere, and made here
  bool is_made_here_;
  bool is_kept_ = false;
};

}  // namespace lockstep
