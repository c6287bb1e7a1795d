#include "apps/lib/hosting/settings/command_line.h"

// Its other parser of option names is a regular expression, which recurses over long values.
#define CXXOPTS_NO_REGEX
#include <cxxopts.hpp>

#include <algorithm>
#include <optional>
#include <utility>

#include "apps/lib/hosting/settings/config_keys.h"
#include "apps/lib/hosting/settings/values.h"
#include "core/base/assert.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {
namespace {

struct Normalised {
  std::vector<std::string> arguments;  // `--name=value` each; `--name` when the value is missing or the flag unknown
  std::vector<std::string> warnings;
  std::string_view help;  // the value of the flag `help`; empty if it is not given
};

// Follows the rules of Go's package flag. A flag has one or two dashes, and a boolean takes a value only after `=`. The first argument that
// is not a flag, and everything after `--`, is a stray argument.
Parsed<Normalised> normalise(const Program& program, std::span<const std::string> arguments) {
  Normalised result;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string_view rest = arguments[i];
    if (rest == "--") {
      if (i + 1 == arguments.size()) break;
      return refuse(ExitCode::failed, "\"" + arguments[i + 1] + "\" is not a valid flag");
    }
    if (!rest.starts_with('-') || rest == "-") {
      return refuse(ExitCode::failed, "\"" + arguments[i] + "\" is not a valid flag");
    }
    rest.remove_prefix(rest.starts_with("--") ? 2 : 1);
    if (rest.empty() || rest.starts_with('-') || rest.starts_with('=')) {
      return refuse(ExitCode::bad_syntax, "bad flag syntax: " + arguments[i]);
    }
    const std::size_t equals = rest.find('=');
    std::string name(rest.substr(0, equals));
    std::optional<std::string> value;
    if (equals != std::string_view::npos) value = rest.substr(equals + 1);
    if (name == "help" || name == "h" || (name == "help-all" && !program.is_etcd())) {
      result.help = name == "help-all" ? kHelpAll : "true";
      return result;
    }
    const std::optional<Successor> successor = program.successor_of(name);
    const Flag* flag = successor ? successor->flag : program.find_flag(name);
    if (flag != nullptr && flag->support == Support::obsolete) {
      if (flag->kind != Kind::boolean && !value && i + 1 < arguments.size()) value = arguments[++i];
      const std::string fault = flag->fault_in != nullptr ? flag->fault_in(value.value_or("")) : "";
      if (!fault.empty()) return refuse(ExitCode::bad_syntax, ("flag -" + name + ": ").append(fault));
      result.warnings.push_back("flag -" + name + " is no longer supported, ignored");
      continue;
    }
    if (flag != nullptr && !value) {
      if (flag->kind == Kind::boolean || (successor && !successor->gate.empty())) {
        value = "true";
      } else if (i + 1 < arguments.size()) {
        value = arguments[++i];
      }
    }
    if (successor) {
      result.warnings.push_back("flag -" + name + " was renamed to --" + successor->to_text() + " in etcd " +
                                std::string(successor->release));
      if (value) value = successor->value_of(*value);
      name = flag->name;
    }
    result.arguments.push_back("--" + name + (value ? "=" + *value : ""));
    if (flag == nullptr) break;  // the next argument may or may not be its value
  }
  return result;
}

// The one place that calls cxxopts, hence the one that catches.
Parsed<std::vector<std::pair<const Flag*, std::string>>> run_cxxopts(const Program& program, const std::vector<std::string>& arguments) {
  std::vector<std::pair<const Flag*, std::string>> values;  // in the order given
  try {
    cxxopts::Options options(program.name());
    for (const Flag& flag : program.flags()) {
      if (flag.support != Support::obsolete) {
        options.add_options()(std::string(flag.name), std::string(flag.help), cxxopts::value<std::string>());
      }
    }
    std::vector<const char*> argv = {program.name().c_str()};
    for (const std::string& argument : arguments) argv.push_back(argument.c_str());
    const cxxopts::ParseResult parsed = options.parse(static_cast<int>(argv.size()), argv.data());
    for (const cxxopts::KeyValue& one : parsed.arguments()) values.emplace_back(program.find_flag(one.key()), one.value());
  } catch (const cxxopts::exceptions::exception&) {
    // Only the last argument can be at fault: normalise() stops behind an unknown flag, and a value is missing at the end only.
    const std::string name = arguments.back().substr(2, arguments.back().find('=') - 2);
    if (program.find_flag(name) == nullptr) return refuse(ExitCode::bad_syntax, "flag provided but not defined: -" + name);
    return refuse(ExitCode::bad_syntax, "flag needs an argument: -" + name);
  }
  return values;
}

using Variables = std::map<std::string, std::string, std::less<>>;

std::string flag_name_of(const Program& program, std::string_view variable) {
  std::string name = base::lower(variable.substr(program.variable_prefix().size()));
  std::replace(name.begin(), name.end(), '_', '-');
  return name;
}

// Whether a variable with a service's prefix is meant for another program. `name` is its flag_name_of().
bool is_for_other_program(std::string_view name) {
  // Lockstep's build scripts, tests and simulators read these.
  constexpr std::string_view kOfTools[] = {"bug", "checks", "mutant", "packages", "python", "survey"};
  if (std::ranges::contains(kOfTools, name) || name.starts_with("test-")) return true;

  // Kubernetes sets …_SERVICE_HOST, …_SERVICE_PORT…, …_PORT and …_PORT_2379_TCP… for each Service whose name begins with "lockstep".
  const std::string words = "-" + std::string(name) + "-";
  return words.ends_with("-service-host-") || (words.contains("-port-") && !words.starts_with("-socket-"));
}

Parsed<bool> refuse_unknown_variables(const Program& program, const Variables& unknown) {
  for (const auto& [variable, value] : unknown) {
    const std::string name = flag_name_of(program, variable);
    if (is_for_other_program(name)) continue;
    // The value may be a secret.
    const Flag* const guess = guess_of_flag(program, name);
    return refuse(ExitCode::failed, "unknown environment variable " + variable + " has no effect; " +
                                        (guess != nullptr ? "did you mean " + program.variable_of(*guess) + "?" : "unset or rename it"));
  }
  return true;
}

// ETCD_EXPERIMENTAL_…, which set what other variables set since. etcd ignores them, so they yield to their successors and never end the start.
void add_renamed(Variables& ours, Settings& settings) {
  const Program& program = *settings.program;
  for (auto next = ours.begin(); next != ours.end();) {
    const std::optional<Successor> successor = program.successor_of(flag_name_of(program, next->first));
    if (!successor) {
      ++next;
      continue;
    }
    const std::string ignored = add_renamed_value(settings, *successor, next->second, Origin::environment);
    settings.warnings.push_back("environment variable " + next->first + " was renamed to " + program.variable_of(*successor->flag) +
                                " in etcd " + std::string(successor->release) + ignored);
    next = ours.erase(next);
  }
}

}  // namespace

std::string_view Settings::get(std::string_view flag) const {
  if (const auto found = values.find(flag); found != values.end()) return found->second;
  const Flag* known = program->find_flag(flag);
  ASSERT(known != nullptr);
  ASSERT(known->support != Support::obsolete);
  return known->fallback;
}

std::vector<std::string> Settings::list(std::string_view flag) const {
  if (const auto found = lists.find(flag); found != lists.end()) return found->second;
  const std::vector<std::string_view> items = base::split(get(flag), ',');
  return {items.begin(), items.end()};
}

Parsed<Settings> parse_arguments(const Program& program, std::span<const std::string> arguments) {
  const Parsed<Normalised> normalised = normalise(program, arguments);
  if (!normalised) return std::unexpected(normalised.error());
  Settings settings(program);
  settings.warnings = normalised->warnings;
  if (!normalised->help.empty()) {
    settings.values["help"] = normalised->help;
    return settings;
  }
  Parsed<std::vector<std::pair<const Flag*, std::string>>> values = run_cxxopts(program, normalised->arguments);
  if (!values) return std::unexpected(values.error());
  const bool has_file =
      std::any_of(values->begin(), values->end(), [](const auto& one) { return one.first->name == "config-file" && !one.second.empty(); });
  for (auto& [flag, value] : *values) {
    ASSERT(flag != nullptr);
    if (has_file && flag->kind == Kind::level) value.clear();  // etcd checks it only where it uses it
    Parsed<std::string> checked = check_value(program, *flag, std::move(value), Origin::command_line);
    if (!checked) return std::unexpected(checked.error());
    const auto [known, is_new] = settings.values.try_emplace(std::string(flag->name), *checked);
    if (!is_new) known->second = add_value(*flag, std::move(known->second), std::move(*checked));
  }
  return settings;
}

std::string add_renamed_value(Settings& settings, const Successor& successor, const std::string& value, Origin origin) {
  const Flag& flag = *successor.flag;
  const Parsed<std::string> checked = check_value(*settings.program, flag, successor.value_of(value), origin);
  if (!checked) return ", and is ignored: " + checked.error().text;
  const auto [known, is_new] = settings.values.try_emplace(std::string(flag.name), *checked);
  if (!is_new && flag.kind != Kind::gates) return ", and is ignored because the new name is also set";
  if (!is_new) known->second = add_value(flag, *checked, known->second);
  return "";
}

Parsed<Settings> add_environment(Settings settings, std::span<const std::string> environment) {
  const Program& program = *settings.program;
  const std::string prefix = program.variable_prefix();
  // Asked of the table's variables, so that an unknown name is whatever is left.
  Variables ours;
  for (const std::string& line : environment) {
    const std::size_t equals = line.find('=');
    if (line.starts_with(prefix) && equals != std::string::npos && equals + 1 < line.size()) {
      ours[line.substr(0, equals)] = line.substr(equals + 1);
    }
  }
  if (settings.get("config-file").empty() && ours.contains(prefix + "CONFIG_FILE"))
    settings.values["config-file"] = ours[prefix + "CONFIG_FILE"];
  const bool has_file = !settings.get("config-file").empty();
  for (const Flag& flag : program.flags()) {
    const auto found = ours.find(program.variable_of(flag));
    if (found == ours.end()) continue;
    const auto [variable, value] = *found;
    ours.erase(found);
    if (flag.name == "version" || flag.name == "help") {
      settings.warnings.push_back("environment variable " + variable + " is not a setting, ignored");
      continue;
    }
    if (flag.support == Support::obsolete) {
      settings.warnings.push_back("environment variable " + variable + " is no longer supported, ignored");
      continue;
    }
    if (has_file && flag.name != "check") {
      settings.values.try_emplace(std::string(flag.name), value);
      continue;
    }
    if (settings.is_set(flag.name)) {
      return refuse(ExitCode::failed,
                    "conflicting environment variable \"" + variable +
                        "\" is shadowed by corresponding command-line flag (either unset environment variable or disable flag)");
    }
    Parsed<std::string> checked = check_value(program, flag, value, Origin::environment);
    if (!checked) return std::unexpected(checked.error());
    settings.values[std::string(flag.name)] = std::move(*checked);
  }
  if (!program.is_etcd()) {
    if (const Parsed<bool> checked = refuse_unknown_variables(program, ours); !checked) return std::unexpected(checked.error());
    return settings;
  }
  add_renamed(ours, settings);
  ours.erase("ETCD_UNSUPPORTED_ARCH");  // there is no architecture that we refuse
  for (const auto& [variable, value] : ours) {
    settings.warnings.push_back(("unrecognized environment variable " + variable).append("=" + value));
  }
  return settings;
}

}  // namespace hosting
