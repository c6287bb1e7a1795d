#include "apps/lib/hosting/directory/volume_names.h"

#include <algorithm>
#include <array>

namespace hosting::inline lockstep_internal {

namespace {

// Created by file systems, by disk quotas, and by the Helm charts for etcd.
constexpr std::array<std::string_view, 8> kOfVolumes = {"lost+found",  "aquota.user", "aquota.group",    "quota.user",
                                                        "quota.group", "member_id",   "new_member_envs", "member_removal.log"};
constexpr std::array<std::string_view, 11> kOfHomes = {".bashrc", ".bash_history", ".bash_logout", ".bash_profile", ".profile", ".zshrc",
                                                       ".ssh",    ".config",       ".local",       ".git",          ".svn"};

template <std::size_t count>
bool contains(const std::array<std::string_view, count>& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace

bool is_of_volume(std::string_view name) { return contains(kOfVolumes, name) || (name.starts_with('.') && !contains(kOfHomes, name)); }

base::Result<std::vector<std::string>> VolumeDisk::list(std::string_view directory) {
  base::Result<std::vector<std::string>> names = ForwardingDisk::list(directory);
  if (names) std::erase_if(*names, [](const std::string& name) { return is_of_volume(name); });
  return names;
}

}  // namespace hosting
