// apps/lockstep/mutation/source_copy.h: a copy of the source tree that is changed and built out of place.
#pragma once

#include <filesystem>
#include <string>

namespace lockstep {

// What it prints goes behind what `log` has.
bool shell(const std::string& command, const std::filesystem::path& log);

class SourceCopy {
 public:
  SourceCopy(const std::filesystem::path& source, const std::filesystem::path& work);

  // Every file that git knows is as it is in the source tree, and the build is configured. False: the log says why not.
  // `options` are for `meson setup`, and count only when the build is new.
  bool refresh(const std::string& options = {}) const;

  const std::filesystem::path& tree() const { return tree_; }
  const std::filesystem::path& build() const { return build_; }
  const std::filesystem::path& log() const { return log_; }

 private:
  const std::filesystem::path source_;
  const std::filesystem::path tree_;
  const std::filesystem::path build_;
  const std::filesystem::path log_;
};

}  // namespace lockstep
