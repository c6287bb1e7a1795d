// apps/lib/hosting/settings/command_line.h: arguments in etcd's four spellings, and the environment.
//
//   --name v   --name=v   -name v   -name=v
//
// All mean the same. Arguments are brought into the second form before cxxopts sees them.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/settings/flags.h"
#include "apps/lib/hosting/settings/program.h"
#include "apps/lib/hosting/settings/refusal.h"

namespace hosting::inline lockstep_internal {

// The value of the flag `help` after a service's --help-all.
inline constexpr std::string_view kHelpAll = "all";

// What was set and where, every value checked by check_value(). What is not here has its default.
struct Settings {
  explicit Settings(const Program& of) : program(&of) {}

  const Program* program;                                  // outlives the settings
  std::map<std::string, std::string, std::less<>> values;  // by flag name
  std::vector<std::string> warnings;                       // for the log, once there is one

  // These fields are set only if the settings come from a file (config_file.h).
  std::string file = {};
  std::map<std::string, std::size_t, std::less<>> lines = {};               // by flag name
  std::map<std::string, std::vector<std::string>, std::less<>> lists = {};  // written as lists; `values` has the items joined by commas
  bool has_unknown_keys = false;                                            // or others that lockstepd would ignore

  bool is_set(std::string_view flag) const { return values.find(flag) != values.end(); }
  bool has_flag(std::string_view flag) const { return program->find_flag(flag) != nullptr; }
  // Requires: a flag of the program that is not obsolete.
  std::string_view get(std::string_view flag) const;
  // The items of a list in a file, each whole; otherwise get() split at its commas. An empty value has none.
  std::vector<std::string> list(std::string_view flag) const;
};

// Parses the flags in `arguments`, which is argv without the program. add_value() defines what a repeated flag means. A request for help is
// reported even if later arguments are invalid.
Parsed<Settings> parse_arguments(const Program& program, std::span<const std::string> arguments);

// Adds a value that was given under an earlier name, unless it is invalid or the successor has one. Call it after all other values are set.
// Returns the end of a warning that says why it is ignored, or nothing.
std::string add_renamed_value(Settings& settings, const Successor& successor, const std::string& value, Origin origin);

// Adds what `environment` (lines `NAME=value`) sets. A flag and its variable together are refused; an empty value is none
// (behaviour reference §11.3). A service refuses an unknown name with the prefix, and lockstepd warns of it. With a configuration file,
// variables are listed but not checked.
Parsed<Settings> add_environment(Settings settings, std::span<const std::string> environment);

}  // namespace hosting
