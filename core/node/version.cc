#include "core/node/version.h"

#include <algorithm>
#include <optional>

#include "core/base/number.h"

namespace node::inline lockstep_internal {

namespace {
constexpr Version kStorageVersionFirst{3, 6, 0};  // that says a version of its own
}

std::optional<Version> parse_version(std::string_view text) {
  Version version;
  for (std::uint32_t* part : {&version.major, &version.minor, &version.patch}) {
    const std::string_view digits = text.substr(0, part == &version.patch ? std::string_view::npos : text.find('.'));
    const std::optional<std::uint32_t> number = base::parse_number<std::uint32_t>(digits);
    if (!number) return std::nullopt;
    *part = *number;
    text.remove_prefix(std::min(digits.size() + 1, text.size()));
  }
  return version;
}

std::string to_cluster_version(const Version& version) {
  return std::to_string(version.major) + "." + std::to_string(version.minor) + ".0";
}

std::string to_major_minor(std::string_view cluster_version) {
  const std::optional<Version> version = parse_version(cluster_version);
  return version ? std::to_string(version->major) + "." + std::to_string(version->minor) : std::string();
}

std::string to_storage_version(std::string_view cluster_version) {
  const std::optional<Version> version = parse_version(cluster_version);
  const bool is_lowered = version && *version >= kStorageVersionFirst && *version < *parse_version(kStorageVersion);
  return std::string(is_lowered ? cluster_version : kStorageVersion);
}

}  // namespace node
