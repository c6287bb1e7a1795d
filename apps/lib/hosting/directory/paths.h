// apps/lib/hosting/directory/paths.h: compares the paths in an operator's settings, which may be relative, pass through links, or not exist yet.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Absolute, without `.`, `..` and a trailing slash. Links stay as they are.
std::filesystem::path normal_path(const std::filesystem::path& path);

// Like normal_path(), but follows links, also dangling ones. It does not follow the link `kept`, which is itself a resolved path.
std::filesystem::path resolved_path(const std::filesystem::path& path, const std::filesystem::path& kept = {});

// Whether `path` is `directory` or lies below it. Compares names only.
bool is_within(const std::filesystem::path& path, const std::filesystem::path& directory);

// The names in a directory, sorted.
base::Result<std::vector<std::string>> list_directory(const std::filesystem::path& directory);

// Whether this process could write into `directory`, after creating it if necessary. Changes nothing. `unavailable`: another user may.
base::Status check_writable(const std::filesystem::path& directory);

}  // namespace hosting
