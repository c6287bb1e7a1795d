#include "apps/lib/hosting/daemon/service_flags.h"

#include <set>
#include <variant>

#include "apps/lib/hosting/settings/values.h"
#include "core/base/log_text.h"
#include "core/base/overloaded.h"
#include "core/node/jwt/jwt_keys.h"

namespace hosting::inline lockstep_internal {

namespace {

using lockstep::detail::FlagDefinition;
using lockstep::detail::FlagValue;

std::string check_definition(const FlagDefinition& flag, const Program& program) {
  const bool is_name = flag.name.size() >= 2 && flag.name.front() != '-' &&
                       flag.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
  if (!is_name) return "needs a name of two or more lower-case letters, digits and `-`, without the leading dashes";
  if (program.find_flag(flag.name) != nullptr || flag.name == "help-all") return "is one of the daemon's own; choose another name";
  if (flag.is_secret && !std::holds_alternative<std::string>(flag.fallback)) return "is secret, so its variable must be a std::string";
  return {};
}

// Requires: check_value() has accepted the text for this kind of flag.
FlagValue parse_like(const FlagValue& fallback, std::string_view text) {
  return std::visit(base::Overloaded{[&](const std::string& /*kind*/) { return FlagValue(std::string(text)); },
                                     [&](bool /*kind*/) { return FlagValue(parse_boolean(text).value_or(false)); },
                                     [&](std::int64_t /*kind*/) { return FlagValue(parse_number(text).value_or(0)); },
                                     [&](base::Duration /*kind*/) { return FlagValue(parse_duration(text).value_or(base::Duration())); }},
                    fallback);
}

}  // namespace

base::Status validate(const lockstep::Flags& flags, const Program& program) {
  std::set<std::string> names;
  for (const FlagDefinition& flag : flags.definitions()) {
    const std::string wrong = names.insert(flag.name).second ? check_definition(flag, program) : "is declared twice";
    if (!wrong.empty()) return base::fail(base::Code::invalid, "the flag \"" + flag.name + "\" " + wrong);
  }
  return {};
}

Flag daemon_flag(const FlagDefinition& flag, std::string& fallback) {
  using Described = std::pair<Kind, std::string>;
  const auto [kind, text] =
      std::visit(base::Overloaded{[](const std::string& value) { return Described(Kind::text, value); },
                                  [](bool value) { return Described(Kind::boolean, value ? "true" : "false"); },
                                  [](std::int64_t value) { return Described(Kind::number, std::to_string(value)); },
                                  [](base::Duration value) { return Described(Kind::duration, base::duration_text(value)); }},
                 flag.fallback);
  fallback = flag.is_secret ? "" : text;
  return {flag.name, kind, Support::used, fallback, flag.help, nullptr, flag.is_secret};
}

Parsed<bool> set_variables(const lockstep::Flags& flags, const Settings& settings) {
  for (const FlagDefinition& flag : flags.definitions()) {
    if (!settings.is_set(flag.name)) continue;
    const std::string text(settings.get(flag.name));
    if (flag.set(parse_like(flag.fallback, text))) continue;
    return refuse(ExitCode::failed, "--" + flag.name + " cannot hold the value " + text + "; it is out of range, or too precise");
  }
  return true;
}

Parsed<bool> check_values(const lockstep::Flags& flags, const Settings& settings) {
  for (const FlagDefinition& flag : flags.definitions()) {
    if (flag.is_secret && !settings.get(flag.name).empty() && node::secret_size(settings.get(flag.name)) == 0) {
      return refuse(ExitCode::failed, "--" + flag.name + " has only white space; give it a secret, or omit it");
    }
    if (!flag.is_required || (settings.is_set(flag.name) && !settings.get(flag.name).empty())) continue;
    return refuse(ExitCode::failed, "--" + flag.name + " is required: " + flag.help);
  }
  for (const auto& check : flags.checks()) {
    if (const std::string wrong = check(); !wrong.empty()) return refuse(ExitCode::failed, wrong);
  }
  return true;
}

}  // namespace hosting
