// apps/lockstep/mutation/source_copy.h: a scratch copy of the source tree, for patching and building.
#pragma once

#include <filesystem>
#include <set>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace lockstep {

// Runs a shell command, and appends its output to `log`.
bool shell(const std::string& command, const std::filesystem::path& log);

class SourceCopy {
 public:
  // `options` are for `meson setup`.
  SourceCopy(const std::filesystem::path& source, const std::filesystem::path& work, std::string options = {});

  // Updates the copy of every file that git tracks, and configures the build. On failure it returns false, and the log has the reason.
  bool refresh() const;
  // A file that has this text already keeps its modification time, so it is not recompiled.
  base::Status write(const std::string& path, std::string_view text) const;
  // Builds as much of `targets` as it can. The compiler's output goes to `output`, which it replaces.
  bool compile(const std::set<std::string>& targets, const std::filesystem::path& output) const;

  const std::filesystem::path& tree() const { return tree_; }
  const std::filesystem::path& build() const { return build_; }
  const std::filesystem::path& log() const { return log_; }

 private:
  const std::string options_;
  const std::filesystem::path source_;
  const std::filesystem::path tree_;
  const std::filesystem::path build_;
  const std::filesystem::path log_;
};

}  // namespace lockstep
