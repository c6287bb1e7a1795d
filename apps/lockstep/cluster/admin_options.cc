#include "apps/lockstep/cluster/admin_options.h"

#include <cstdio>
#include <utility>

#include "apps/lockstep/doctor/report.h"
#include "core/base/format.h"

namespace lockstep {

std::vector<runs::Flag> admin_flags(std::vector<runs::Flag> own) {
  own.insert(own.end(),
             {{"endpoints", "HOST:PORT,...", "members to contact, or their data directories; if one fails, the command tries the next"},
              {"dial-timeout", "TIME", "timeout for connecting to a member", "2s"},
              {"command-timeout", "TIME", "time for which the command retries; one request gets a third of it", "15s"},
              runs::kJsonFlag,
              {"write-out", "FORMAT", "table or json", "", 'w'},
              {"auth-jwt-token", "TOKEN", "JWT or a service's bearer token to authenticate with, instead of --user"}});
  return with_client_flags(std::move(own));
}

base::Result<AdminOptions> admin_options(const runs::Flags& flags, std::string_view endpoints) {
  base::Result<ClientOptions> client = client_options(flags, endpoints);
  if (!client) return base::fail(client.error());
  if (client->endpoints.empty())
    return runs::usage_error("name the client URL of a member with --endpoints HOST:PORT, or its data directory");
  const std::string form = flag_or_variable(flags, "write-out");
  if (!form.empty() && form != "simple" && form != "table" && form != "json") {
    return runs::usage_error("--write-out takes table or json, not `" + form + "`");
  }
  for (const std::string& warning : client->warnings) base::println(stderr, "lockstep: warning: {}", warning);
  return AdminOptions{std::move(*client), flags.has("json") || form == "json"};
}

base::Result<AdminOptions> options_with_argument(const runs::Flags& flags, std::string_view argument) {
  const std::size_t count = argument.empty() ? 0 : 1;
  if (flags.words().size() < count) return runs::usage_error("pass " + std::string(argument));
  if (flags.words().size() > count) {
    return runs::usage_error("unexpected argument `" + flags.words()[count] + "`; endpoints belong in --endpoints");
  }
  return admin_options(flags, flag_or_variable(flags, "endpoints"));
}

int print_result(const AdminOptions& options, const std::string& text, const Json& json) {
  base::print("{}", options.is_json ? dumped(json) : text);
  return 0;
}

int print_failure(const base::Error& error) {
  base::println(stderr, "lockstep: {}", printable(error.detail));
  return error.code == base::Code::outcome_unknown ? 3 : 1;
}

}  // namespace lockstep
