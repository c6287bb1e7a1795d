// apps/lockstepd/config_keys.h: the keys of etcd's configuration file, and the flags that they stand for (behaviour reference §11.4, TLS reference
// §1, discovery reference §1).
//
// Most are named like their flag. Those of TLS, discovery and sockets stand in maps, and have shorter names there:
//
//   client-transport-security:
//     cert-file: server.crt          --cert-file
//   discovery-config:
//     client:
//       endpoints: [http://a:2379]   --discovery-endpoints
#pragma once

#include <string>
#include <string_view>

#include "apps/lockstepd/flags.h"

namespace lockstepd {

// `section` is the path of the map, `discovery-config.client`; empty for the outermost. Letter case means nothing.
// null: no flag.
const Flag* flag_of_key(std::string_view section, std::string_view key);
// Whether a map has this path.
bool is_section(std::string_view path);
// ClientTLSInfo and PeerTLSInfo. A value there is never a list.
bool is_go_section(std::string_view path);
// Earlier versions of etcd had it, and this one passes over it.
bool is_obsolete_key(std::string_view section, std::string_view key);

// For an unknown key: what was probably meant, as a question; empty: nothing is near.
std::string guess_of_key(std::string_view section, std::string_view key);

}  // namespace lockstepd
