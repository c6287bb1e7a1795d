#include "apps/lib/hosting/recording/recorded_flags.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "apps/lib/hosting/settings/release.h"

namespace hosting::inline lockstep_internal {

flight::Head head_of(const Settings& settings, const Host& host) {
  const Program& program = *settings.program;
  flight::Head head;
  head.build = build_text();
  head.member = settings.get("name");
  head.default_host = host.address;
  head.machine_memory_bytes = host.memory_bytes;
  head.service = program.service();
  if (!program.is_etcd()) head.program = program.name();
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
    if (program.is_secret(name) && !value.empty()) value = "blanked";
    value = program.recorded_value(name, value);
  }
  return head;
}

Parsed<Settings> settings_of(const Program& program, const flight::Head& head) {
  std::vector<std::string> arguments;
  arguments.reserve(head.flags.size());
  for (const auto& [name, value] : head.flags) arguments.push_back(std::string("--").append(name).append("=").append(value));
  return parse_arguments(program, arguments);
}

Host host_of(const flight::Head& head) { return {head.default_host, head.machine_memory_bytes}; }

std::unexpected<base::Error> unusable_recording(const Refusal& why) {
  return base::fail(base::Code::invalid, "this build does not accept the recorded flags: " + why.text);
}

}  // namespace hosting
