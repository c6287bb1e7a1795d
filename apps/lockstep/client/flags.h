// apps/lockstep/client/flags.h: a command line as etcd's tools read it: words and flags in any order, `--name VALUE` or `--name=VALUE`.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace lockstep {

struct Flag {
  std::string_view name;
  std::string_view value;  // what it takes, in words; empty: a switch, which may have `=true` or `=false`
  std::string_view help;
  char letter = 0;  // `-w VALUE` is the same as its name; 0: there is none
};

// One line for each.
std::string help_of(std::span<const Flag> flags);

class Flags {
 public:
  // invalid: with one line that says what is wrong. `--help` and `-h` are always known.
  static base::Result<Flags> parse(const std::vector<std::string>& arguments, std::span<const Flag> known);

  const std::vector<std::string>& words() const { return words_; }
  // It was given; a switch: and is on.
  bool has(std::string_view name) const;
  // With whatever value.
  bool is_given(std::string_view name) const { return values_.count(name) > 0; }
  // The last one counts.
  std::string text(std::string_view name, std::string_view otherwise = {}) const;

 private:
  std::vector<std::string> words_;
  std::map<std::string, std::string, std::less<>> values_;
};

}  // namespace lockstep
