// apps/lib/runs/flags.h: the flag parser of `lockstep` and of programs built on runs::Program.
//
// The syntax is etcdctl's: flags and positional arguments come in any order, a value follows a space or `=`, and `--` ends the flags.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace runs::inline lockstep_internal {

struct Flag {
  std::string_view name;
  std::string_view value;          // the name of its value in the help; empty for a switch, which also accepts `=true` and `=false`
  std::string_view help;           // empty: the help only lists the flag as accepted for compatibility
  std::string_view fallback = {};  // the default, which the help shows and the parser supplies; empty: none
  char letter = 0;                 // the short form, as in `-w VALUE`; 0: none
};

class Flags {
 public:
  struct Value {
    std::string name;
    std::string text;
    bool is_given = true;  // false for a default
    bool is_off = false;   // a switch given as `=false`
  };

  // Fails with `invalid` and a one-line message. `--help` and `-h` are always accepted, and end the parsing.
  static base::Result<Flags> parse(std::span<const std::string> arguments, std::span<const Flag> known);

  // The positional arguments.
  const std::vector<std::string>& words() const { return words_; }
  // The defaults, followed by the given flags in command-line order.
  const std::vector<Value>& values() const { return values_; }
  // Whether the flag was given and, if it is a switch, is on.
  bool has(std::string_view name) const;
  bool is_given(std::string_view name) const;
  // The last value given, or else the default, or else an empty string.
  std::string text(std::string_view name) const;

 private:
  const Value* last(std::string_view name) const;

  std::vector<std::string> words_;
  std::vector<Value> values_;
};

inline std::unexpected<base::Error> usage_error(std::string text) { return base::fail(base::Code::invalid, std::move(text)); }
// "--jobs takes a number from 1 to 256, not `many`"
std::unexpected<base::Error> bad_value(const Flags::Value& value, std::string_view expected);
// "; did you mean `sim`?" if one of `names` is close to `typed`, or else an empty string.
std::string suggestion(std::string_view typed, const std::vector<std::string>& names);

}  // namespace runs
