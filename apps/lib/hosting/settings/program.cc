#include "apps/lib/hosting/settings/program.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace hosting::inline lockstep_internal {

Program::Program(std::string name, std::string service)
    : name_(std::move(name)), service_(std::move(service)), flags_(shared_flags().begin(), shared_flags().end()) {}

const Flag* Program::find_flag(std::string_view name) const {
  const auto found = std::find_if(flags_.begin(), flags_.end(), [name](const Flag& flag) { return flag.name == name; });
  return found == flags_.end() ? nullptr : &*found;
}

bool Program::is_secret(std::string_view name) const {
  const Flag* const flag = find_flag(name);
  return name.ends_with("password") || (flag != nullptr && flag->is_secret);
}

std::string Program::variable_of(const Flag& flag) const {
  std::string variable = variable_prefix();
  for (const char c : flag.name) variable += c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return variable;
}

void Program::add_flags_after(std::string_view flag, std::initializer_list<Flag> flags) { flags_.insert(position_of(flag) + 1, flags); }

void Program::add_own_flag(Flag flag) {
  for (std::string_view* const text : {&flag.name, &flag.fallback, &flag.help}) *text = texts_.emplace_back(*text);
  flags_.insert(flags_.begin() + own_flag_count_++, flag);
}

void Program::set_default(std::string_view flag, std::string value) { position_of(flag)->fallback = texts_.emplace_back(std::move(value)); }

void Program::set_help(std::string_view flag, std::string help) { position_of(flag)->help = texts_.emplace_back(std::move(help)); }

std::vector<Flag>::iterator Program::position_of(std::string_view flag) {
  const Flag* const found = find_flag(flag);
  ASSERT(found != nullptr);
  return flags_.begin() + (found - flags_.data());
}

}  // namespace hosting
