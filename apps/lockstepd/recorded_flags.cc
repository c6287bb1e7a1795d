#include "apps/lockstepd/recorded_flags.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "apps/lockstepd/options.h"

namespace lockstepd {

flight::Head head_of(const Settings& settings, const std::string& default_host, std::uint64_t machine_memory_bytes) {
  flight::Head head;
  head.build = LOCKSTEP_BUILD;
  head.member = settings.get("name");
  head.default_host = default_host;
  head.machine_memory_bytes = machine_memory_bytes;
  head.flags = settings.values;
  // A replay splits lists at commas, and must find as many items.
  for (const std::string flag : {"host-whitelist", "log-outputs"}) {
    if (!settings.lists.contains(flag)) continue;
    std::string& value = head.flags[flag];
    value.clear();
    for (std::string item : settings.list(flag)) {
      std::replace(item.begin(), item.end(), ',', ';');
      value += (value.empty() ? "" : ",") + item;
    }
  }
  for (auto& [name, value] : head.flags) {
    if (name.ends_with("password") && !value.empty()) value = "blanked";
    // The replay uses a token provider without keys, because the replay hook has recorded the claims of each token.
    if (name == "auth-token" && !value.starts_with("simple")) value.clear();
  }
  return head;
}

base::Result<etcd::ServerConfig> config_of(const flight::Head& head) {
  const auto refused = [](const Refusal& why) {
    return base::fail(base::Code::invalid, "this build does not accept the recorded flags: " + why.text);
  };
  std::vector<std::string> arguments;
  arguments.reserve(head.flags.size());
  for (const auto& [name, value] : head.flags) arguments.push_back(std::string("--").append(name).append("=").append(value));
  const Parsed<Settings> settings = parse_arguments(arguments);
  if (!settings) return refused(settings.error());
  Parsed<Options> options = make_options(*settings, head.default_host, true);
  if (!options) return refused(options.error());
  use_memory_of(head.machine_memory_bytes, *options);
  if (const base::Status valid = etcd::validate(options->config); !valid) return base::fail(valid.error());
  return std::move(options->config);
}

}  // namespace lockstepd
