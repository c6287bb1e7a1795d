// apps/lockstep/client/client_flags.h: etcdctl's global flags and their ETCDCTL_* variables, for the commands that operate a cluster.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/flags.h"
#include "apps/lockstep/client/login.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/network.h"
#include "io/real/tls/settings.h"

namespace lockstep {

inline constexpr runs::Flag kCaFlag{"cacert", "FILE", "CA bundle (PEM) for server certificates; enables TLS (default: the system's CAs)"};
inline constexpr runs::Flag kCertFlag{"cert", "FILE", "client certificate (PEM); enables TLS and requires --key"};
inline constexpr runs::Flag kKeyFlag{"key", "FILE", "private key (PEM) of the client certificate"};
inline constexpr runs::Flag kUserFlag{"user", "NAME[:PASSWORD]", "user to log in as, if authentication is enabled"};
inline constexpr runs::Flag kPasswordFlag{"password", "PASSWORD", "password of the user, if --user does not include it"};

inline constexpr std::string_view kVariablesHelp =
    "\n\nEnvironment variables such as ETCDCTL_ENDPOINTS and ETCDCTL_CACERT supply the connection flags that are not given.";

// A command's `own` flags, followed by the other global flags of etcdctl and etcdutl, which the command accepts and ignores.
std::vector<runs::Flag> with_global_flags(std::vector<runs::Flag> own);
// Extends with_global_flags() for a command that calls client_options(), so that the help also describes the TLS and login flags.
std::vector<runs::Flag> with_client_flags(std::vector<runs::Flag> own);

// The value of the flag if it is given, or else of its ETCDCTL_* variable, or else the flag's default.
std::string flag_or_variable(const runs::Flags& flags, std::string_view name);

// The command's arguments and --endpoints, or else ETCDCTL_ENDPOINTS, as one list.
std::string named_endpoints(const runs::Flags& flags);

// The TLS and login flags that were given, each after a space, for a suggested command. The shell variables $TOKEN and $PASSWORD stand
// for secrets. Unless `is_for_lockstep`, the command is etcdctl's, which prompts for the password.
std::string repeated_flags(const runs::Flags& flags, bool is_for_lockstep);

struct ClientOptions {
  std::vector<io::Address> endpoints;
  io::real::tls::Settings tls;
  User user;
  std::string token;  // --auth-jwt-token; it replaces `user`
  std::optional<base::Duration> dial_timeout;
  std::optional<base::Duration> command_timeout;
  std::vector<std::string> warnings;  // for stderr
};

// `endpoints` is a comma-separated list. As in etcdctl, any TLS setting turns TLS on for each endpoint that does not begin with http://.
// Fails with `invalid` and a one-line message.
base::Result<ClientOptions> client_options(const runs::Flags& flags, std::string_view endpoints);

}  // namespace lockstep
