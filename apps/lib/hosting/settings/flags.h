// apps/lib/hosting/settings/flags.h: the flags that every daemon has, their kinds and defaults. Their names are etcd's (behaviour reference §11.1).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "apps/lib/hosting/settings/refusal.h"

namespace hosting::inline lockstep_internal {

enum class Kind : std::uint8_t {
  boolean,   // `--flag` alone means true; `--flag value` is not understood, by etcd's rule
  count,     // an unsigned number, as Go writes it: 16, 0x10, 1_000
  count32,   // one of 32 bits
  size,      // bytes, as a count or with a unit: 1G, 512MiB. Only for flags that etcd does not have
  number,    // a signed one
  duration,  // as Go writes it: 100ms, 1h30m
  text,
  urls,       // one or several, separated by commas
  origins,    // likewise, or `*` for any
  state,      // `new` or `existing`
  level,      // of the log, in any letter case
  gates,      // Name=true,...; repeated, the flag adds to what it said before
  v2_stage,   // one or several, separated by commas; likewise
  retention,  // a duration, or a number of hours or revisions
};

enum class Support : std::uint8_t {
  used,
  accepted,  // tunes something that this server does otherwise or not at all: any good value is taken, without effect
  refused,   // a feature that is not there: only its default is taken, for pretending would be worse
  obsolete,  // etcd itself ignores it or has removed it
};

struct Flag {
  std::string_view name;
  Kind kind;
  Support support;
  std::string_view fallback;  // the default, as text
  std::string_view help;
  std::string (*fault_in)(std::string_view value) = nullptr;  // if set, checks values instead of the kind; returns nothing for a valid one
  bool is_secret = false;                                     // see Program::is_secret()
};

// The flag that replaces a renamed one.
struct Successor {
  const Flag* flag;
  std::string_view gate;             // if set, the old flag is a boolean that became this feature gate
  std::string_view release = "3.6";  // of etcd, which renamed it

  std::string value_of(const std::string& earlier) const { return gate.empty() ? earlier : std::string(gate) + "=" + earlier; }
  // The new spelling, for messages.
  std::string to_text() const { return std::string(flag->name) + (gate.empty() ? "" : " " + std::string(gate) + "=…"); }
};

class Program;

// Returns the flags of every daemon, in the order in which --help shows them. A Program adds its own.
std::span<const Flag> shared_flags();

// Where a value stood, for messages and for the exit code.
enum class Origin : std::uint8_t { command_line, environment, file };

// Whether `value` means the same as the default: `0s` and `0`, `0x10` and `16`.
bool is_default(const Flag& flag, std::string_view value);

// What a flag that is given again says together with its earlier value: the last one wins, but some flags add up, and a list of URLs
// without any changes nothing.
std::string add_value(const Flag& flag, std::string earlier, std::string value);

// Refuses a value that is not of the flag's kind, and any but the default of a refused one. An empty text, which is what templates make of
// a setting that is unset, asks for no feature.
// A size with a unit is returned as a number of bytes.
Parsed<std::string> check_value(const Program& program, const Flag& flag, std::string value, Origin origin);

}  // namespace hosting
