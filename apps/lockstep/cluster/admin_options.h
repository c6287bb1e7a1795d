// apps/lockstep/cluster/admin_options.h: the flags, output and exit codes that the administrative commands share.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/arguments.h"
#include "apps/lib/runs/flags.h"
#include "apps/lockstep/cluster/admin_client.h"

namespace lockstep {

inline constexpr std::string_view kChangeExitCodes =
    "0 success; 1 the change was refused, or no member could make it; 2 invalid command line; 3 the outcome is unknown, so check "
    "`lockstep status` or repeat the command.";

struct AdminOptions {
  ClientOptions client;
  bool is_json = false;
};

std::vector<runs::Flag> admin_flags(std::vector<runs::Flag> own = {});
base::Result<AdminOptions> admin_options(const runs::Flags& flags, std::string_view endpoints);
// `argument` describes the command's only positional argument, and is empty if it has none.
base::Result<AdminOptions> options_with_argument(const runs::Flags& flags, std::string_view argument);

// Both return the exit code.
int print_result(const AdminOptions& options, const std::string& text, const Json& json);
int print_failure(const base::Error& error);

// Calls `work` with a client, and then `print` with the value of its result. Returns the exit code.
template <typename Work, typename Print>
base::Result<int> with_client(const AdminOptions& options, Work work, Print print) {
  BenchWorld world;
  if (const base::Status secured = world.secure(options.client.tls); !secured) return runs::usage_error(secured.error().detail);
  AdminClient client(world, options.client);
  const auto result = work(client);
  return result ? print(*result) : print_failure(result.error());
}

}  // namespace lockstep
