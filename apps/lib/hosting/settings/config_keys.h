// apps/lib/hosting/settings/config_keys.h: maps the keys of etcd's configuration file to flags (behaviour reference §11.4, TLS reference §1, discovery
// reference §1).
//
// Most keys have the name of their flag. The keys for TLS, discovery and sockets are nested in maps and have shorter names:
//
//   client-transport-security:
//     cert-file: server.crt          --cert-file
//   discovery-config:
//     client:
//       endpoints: [http://a:2379]   --discovery-endpoints
#pragma once

#include <string>
#include <string_view>

#include "apps/lib/hosting/settings/flags.h"
#include "apps/lib/hosting/settings/program.h"

namespace hosting::inline lockstep_internal {

// Returns the flag for a key, or null. `section` is the path of the enclosing map, such as `discovery-config.client`, and is empty at the
// top level. Keys are case-insensitive.
const Flag* flag_of_key(const Program& program, std::string_view section, std::string_view key);
// Whether `path` names one of the known maps.
bool is_section(std::string_view path);
// Whether `path` is ClientTLSInfo or PeerTLSInfo, whose values are never lists.
bool is_go_section(std::string_view path);

// Returns a suggestion for an unknown key, or an empty string if no known key is similar.
std::string guess_of_key(const Program& program, std::string_view section, std::string_view key);
// Returns the flag whose name is most similar, or null if none is similar.
const Flag* guess_of_flag(const Program& program, std::string_view name);

}  // namespace hosting
