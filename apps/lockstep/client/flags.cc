#include "apps/lockstep/client/flags.h"

#include <algorithm>
#include <optional>

#include "apps/lockstepd/values.h"

namespace lockstep {

namespace {

constexpr Flag kHelp{"help", "", "", 'h'};

const Flag* find_flag(std::string_view argument, std::span<const Flag> known) {
  const auto is_meant = [&](const Flag& flag) {
    return argument.starts_with("--") ? argument.substr(2) == flag.name
                                      : argument.size() == 2 && flag.letter != 0 && argument[1] == flag.letter;
  };
  const auto found = std::find_if(known.begin(), known.end(), is_meant);
  if (found != known.end()) return &*found;
  return is_meant(kHelp) ? &kHelp : nullptr;
}

}  // namespace

std::string help_of(std::span<const Flag> flags) {
  constexpr std::size_t kColumn = 36;
  std::string out;
  for (const Flag& flag : flags) {
    std::string line = flag.letter == 0 ? "      --" : std::string("  -") + flag.letter + ", --";
    line.append(flag.name).append(flag.value.empty() ? "" : " ").append(flag.value);
    line.resize(std::max(line.size() + 1, kColumn), ' ');
    out.append(line).append(flag.help).append("\n");
  }
  return out;
}

base::Result<Flags> Flags::parse(const std::vector<std::string>& arguments, std::span<const Flag> known) {
  Flags out;
  bool only_words = false;  // behind a `--`
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    std::string argument = arguments[i];
    if (only_words || argument.size() < 2 || argument[0] != '-') {
      out.words_.push_back(arguments[i]);
      continue;
    }
    if (argument == "--") {
      only_words = true;
      continue;
    }
    const bool is_joined = argument.size() > 2 && argument[1] != '-' && argument[2] != '=';  // -wjson
    if (is_joined && find_flag(argument.substr(0, 2), known) != nullptr) argument.insert(2, 1, '=');
    const std::size_t equals = argument.find('=');
    const Flag* const flag = find_flag(argument.substr(0, equals), known);
    if (flag == nullptr) return base::fail(base::Code::invalid, "unknown flag: " + std::string(argument.substr(0, equals)));
    std::string value = equals == std::string_view::npos ? "" : std::string(argument.substr(equals + 1));
    if (flag->value.empty()) {
      const std::optional<bool> is_on = equals == std::string_view::npos ? true : lockstepd::parse_boolean(value);
      if (!is_on) return base::fail(base::Code::invalid, "--" + std::string(flag->name) + " is true or false, not `" + value + "`");
      value = *is_on ? "true" : "false";
    } else if (equals == std::string_view::npos) {
      if (++i == arguments.size()) return base::fail(base::Code::invalid, "flag needs an argument: --" + std::string(flag->name));
      value = arguments[i];
    }
    out.values_.insert_or_assign(std::string(flag->name), std::move(value));
  }
  return out;
}

bool Flags::has(std::string_view name) const {
  const auto found = values_.find(name);
  return found != values_.end() && found->second != "false";
}

std::string Flags::text(std::string_view name, std::string_view otherwise) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::string(otherwise) : found->second;
}

}  // namespace lockstep
