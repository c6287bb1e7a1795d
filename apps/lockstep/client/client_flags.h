// apps/lockstep/client/client_flags.h: etcdctl's global flags and their ETCDCTL_* variables, for `lockstep snapshot` and `lockstep doctor`.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/client/flags.h"
#include "apps/lockstep/client/login.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/network.h"
#include "io/real/tls/settings.h"

namespace lockstep {

// Moves the first word in front of the flags before it: `-w json snapshot status` becomes `snapshot -w json status`.
std::vector<std::string> command_first(std::vector<std::string> arguments);

// A command's `own` flags, and all global flags of etcdctl and etcdutl.
base::Result<Flags> parse_with_global_flags(const std::vector<std::string>& arguments, std::span<const Flag> own);

// The help for the flags that client_options() reads, except those that each command describes itself.
std::string client_flags_help();

// The flag's value; without the flag, that of its variable; without both, `otherwise`.
std::string flag_or_variable(const Flags& flags, std::string_view name, std::string_view otherwise = {});

struct ClientOptions {
  std::vector<io::Address> endpoints;
  io::real::tls::Settings tls;
  User user;
  std::string token;  // --auth-jwt-token; it replaces `user`
  std::optional<base::Duration> dial_timeout;
  std::optional<base::Duration> command_timeout;
  std::vector<std::string> warnings;  // for stderr
};

// `endpoints` is a list with commas. As in etcdctl, any TLS setting turns TLS on for each endpoint that does not begin with http://.
// `invalid`, in one line.
base::Result<ClientOptions> client_options(const Flags& flags, std::string_view endpoints);

}  // namespace lockstep
