#include "apps/lib/hosting/settings/config_keys.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

#include "apps/lib/hosting/settings/values.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {
namespace {

struct Key {
  std::string_view section;
  std::string_view name;
  std::string_view flag;
};

constexpr std::string_view kClientSection = "client-transport-security";
constexpr std::string_view kMemberSection = "peer-transport-security";
constexpr std::string_view kDiscovery = "discovery-config";
constexpr std::string_view kDiscoveryClient = "discovery-config.client";
constexpr std::string_view kDiscoverySecurity = "discovery-config.client.secure";
constexpr std::string_view kDiscoveryUser = "discovery-config.client.auth";
constexpr std::string_view kSockets = "socket-options";

constexpr Key kKeys[] = {
    {kClientSection, "cert-file", "cert-file"},
    {kClientSection, "key-file", "key-file"},
    {kClientSection, "client-cert-file", "client-cert-file"},
    {kClientSection, "client-key-file", "client-key-file"},
    {kClientSection, "client-cert-auth", "client-cert-auth"},
    {kClientSection, "trusted-ca-file", "trusted-ca-file"},
    {kClientSection, "auto-tls", "auto-tls"},
    {kClientSection, "allowed-cn", "client-cert-allowed-cn"},
    {kClientSection, "allowed-hostname", "client-cert-allowed-hostname"},
    {kMemberSection, "cert-file", "peer-cert-file"},
    {kMemberSection, "key-file", "peer-key-file"},
    {kMemberSection, "client-cert-file", "peer-client-cert-file"},
    {kMemberSection, "client-key-file", "peer-client-key-file"},
    {kMemberSection, "client-cert-auth", "peer-client-cert-auth"},
    {kMemberSection, "trusted-ca-file", "peer-trusted-ca-file"},
    {kMemberSection, "auto-tls", "peer-auto-tls"},
    {kMemberSection, "allowed-cn", "peer-cert-allowed-cn"},
    {kMemberSection, "allowed-hostname", "peer-cert-allowed-hostname"},
    {kMemberSection, "skip-client-san-verification", "peer-skip-client-san-verification"},
    {kDiscovery, "token", "discovery-token"},
    {kDiscoveryClient, "endpoints", "discovery-endpoints"},
    {kDiscoveryClient, "dial-timeout", "discovery-dial-timeout"},
    {kDiscoveryClient, "request-timeout", "discovery-request-timeout"},
    {kDiscoveryClient, "keepalive-time", "discovery-keepalive-time"},
    {kDiscoveryClient, "keepalive-timeout", "discovery-keepalive-timeout"},
    {kDiscoverySecurity, "insecure-transport", "discovery-insecure-transport"},
    {kDiscoverySecurity, "insecure-skip-tls-verify", "discovery-insecure-skip-tls-verify"},
    {kDiscoverySecurity, "cert", "discovery-cert"},
    {kDiscoverySecurity, "key", "discovery-key"},
    {kDiscoverySecurity, "cacert", "discovery-cacert"},
    {kDiscoveryUser, "username", "discovery-user"},
    {kDiscoveryUser, "password", "discovery-password"},
    {kSockets, "reuse-port", "socket-reuse-port"},
    {kSockets, "reuse-address", "socket-reuse-address"},
};

// etcd also fills the fields of its Go structs by their names. That is the only way to name a CRL in its file.
constexpr Key kGoKeys[] = {
    {"clienttlsinfo", "crlfile", "client-crl-file"},
    {"clienttlsinfo", "allowedcn", "client-cert-allowed-cn"},
    {"clienttlsinfo", "allowedhostname", "client-cert-allowed-hostname"},
    {"peertlsinfo", "crlfile", "peer-crl-file"},
    {"peertlsinfo", "allowedcn", "peer-cert-allowed-cn"},
    {"peertlsinfo", "allowedhostname", "peer-cert-allowed-hostname"},
};

// These flags exist only on the command line.
constexpr std::string_view kNoKeys[] = {"check", "config-file", "help", "version"};

bool has_no_key(const Flag& flag) {
  const auto* const in_section = std::find_if(std::begin(kKeys), std::end(kKeys), [&](const Key& key) { return key.flag == flag.name; });
  return in_section != std::end(kKeys) || flag.support == Support::obsolete ||
         std::find(std::begin(kNoKeys), std::end(kNoKeys), flag.name) != std::end(kNoKeys);
}

// The edit distance: the number of insertions, deletions, substitutions and swaps of adjacent letters.
std::size_t distance(std::string_view left, std::string_view right) {
  std::vector<std::vector<std::size_t>> rows(left.size() + 1, std::vector<std::size_t>(right.size() + 1));
  for (std::size_t i = 0; i <= left.size(); ++i) {
    for (std::size_t j = 0; j <= right.size(); ++j) {
      if (i == 0 || j == 0) {
        rows[i][j] = i + j;
        continue;
      }
      const bool is_same = left[i - 1] == right[j - 1];
      rows[i][j] = std::min({rows[i - 1][j] + 1, rows[i][j - 1] + 1, rows[i - 1][j - 1] + (is_same ? 0 : 1)});
      const bool is_swapped = i > 1 && j > 1 && left[i - 1] == right[j - 2] && left[i - 2] == right[j - 1];
      if (is_swapped) rows[i][j] = std::min(rows[i][j], rows[i - 2][j - 2] + 1);
    }
  }
  return rows.back().back();
}

std::vector<Key> all_keys(const Program& program) {
  std::vector<Key> keys(std::begin(kKeys), std::end(kKeys));
  std::erase_if(keys, [&program](const Key& key) { return program.find_flag(key.flag) == nullptr; });
  for (const Flag& flag : program.flags()) {
    if (!has_no_key(flag)) keys.push_back({"", flag.name, flag.name});
  }
  return keys;
}

}  // namespace

const Flag* flag_of_key(const Program& program, std::string_view section, std::string_view key) {
  const std::string name = base::lower(key);
  if (section.empty()) {
    const Flag* const flag = program.find_flag(name);
    return flag == nullptr || has_no_key(*flag) ? nullptr : flag;
  }
  const std::string path = base::lower(section);
  for (const Key& key_in_map : is_go_section(path) ? std::span<const Key>(kGoKeys) : kKeys) {
    if (key_in_map.section == path && key_in_map.name == name) return program.find_flag(key_in_map.flag);
  }
  return nullptr;
}

bool is_section(std::string_view path) {
  return is_go_section(path) ||
         std::any_of(std::begin(kKeys), std::end(kKeys), [name = base::lower(path)](const Key& key) { return key.section == name; });
}

bool is_go_section(std::string_view path) {
  return std::any_of(std::begin(kGoKeys), std::end(kGoKeys), [name = base::lower(path)](const Key& key) { return key.section == name; });
}

std::string guess_of_key(const Program& program, std::string_view section, std::string_view key) {
  if (key.size() > 100) return "";  // no key is this long, and comparing would be slow
  const std::string here = base::lower(section);
  // Common errors: the file uses a flag's name as the key, or the key is not indented.
  const std::string name = base::lower(key);
  for (const Key& known : kKeys) {
    if (known.section != here && (known.flag == name || known.name == name) && program.find_flag(known.flag) != nullptr) {
      return "write it as " + std::string(known.name) + " in " + std::string(known.section);
    }
  }
  const std::vector<Key> keys = all_keys(program);
  std::pair<std::size_t, const Key*> nearest{name.size() / 4 + 1, nullptr};
  for (const Key& known : keys) {
    const std::size_t letters = distance(name, known.name) + (known.section == here ? 0 : 1);
    if (letters <= nearest.first && (nearest.second == nullptr || letters < nearest.first)) nearest = {letters, &known};
  }
  if (nearest.second == nullptr) return "";
  const bool is_here = nearest.second->section == here;
  return "did you mean " + std::string(nearest.second->name) +
         (is_here                           ? ""
          : nearest.second->section.empty() ? " outside of " + here
                                            : " in " + std::string(nearest.second->section)) +
         "?";
}

const Flag* guess_of_flag(const Program& program, std::string_view name) {
  if (name.size() > 100) return nullptr;  // no name is this long, and comparing would be slow
  const Flag* nearest = nullptr;
  std::size_t letters_max = name.size() / 4 + 1;
  for (const Flag& flag : program.flags()) {
    const std::size_t letters = distance(name, flag.name);
    if (letters > letters_max || (nearest != nullptr && letters == letters_max)) continue;
    nearest = &flag;
    letters_max = letters;
  }
  return nearest;
}

}  // namespace hosting
