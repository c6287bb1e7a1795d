#include "apps/lib/hosting/settings/foreign_variables.h"

#include <algorithm>
#include <string_view>

namespace hosting::inline lockstep_internal {
namespace {

// An empty value means that the variable is not set.
std::string_view variable_value(std::span<const std::string> environment, const std::string& variable) {
  const std::string start = variable + "=";
  const auto line = std::find_if(environment.begin(), environment.end(), [&](const std::string& one) { return one.starts_with(start); });
  return line == environment.end() ? std::string_view() : std::string_view(*line).substr(start.size());
}

}  // namespace

Parsed<std::vector<std::string>> check_foreign_variables(const Settings& settings, std::span<const std::string> environment, bool has_log) {
  const Program& program = *settings.program;
  const std::string own_prefix = program.variable_prefix();
  const std::string foreign_prefix = program.is_etcd() ? "LOCKSTEP_" : "ETCD_";
  // With a configuration file, all variables are ignored.
  const std::string advice = settings.file.empty() ? "write " + own_prefix + " instead of " + foreign_prefix + " in the variables' names"
                                                   : "put the settings into " + settings.file;
  const std::string cannot_join = " says to join a cluster, but " + program.name() + " ignores " + foreign_prefix +
                                  "* variables and would found a new one; " + advice +
                                  ", or unset them if they are meant for another program";
  const std::string is_ignored = " is ignored; if it is meant for " + program.name() + ", " + advice;
  std::vector<std::string> warnings;
  for (const Flag& flag : program.flags()) {
    if (settings.is_set(flag.name) || flag.name == "version" || flag.name == "help") continue;
    const std::string variable = foreign_prefix + program.variable_of(flag).substr(own_prefix.size());
    const std::string_view value = variable_value(environment, variable);
    if (value.empty()) continue;
    if (flag.name == "initial-cluster-state" && value == "existing" && !has_log) return refuse(ExitCode::failed, variable + cannot_join);
    warnings.push_back(("environment variable " + variable).append(is_ignored));  // without the value, which may be a password
  }
  return warnings;
}

}  // namespace hosting
