#include "apps/lib/runs/flags.h"

#include <algorithm>
#include <numeric>
#include <optional>

#include "core/base/text.h"

namespace runs::inline lockstep_internal {

namespace {

constexpr Flag kHelp{"help", "", "", "", 'h'};

const Flag* find_flag(std::string_view argument, std::span<const Flag> known) {
  const auto is_meant = [&](const Flag& flag) {
    return argument.starts_with("--") ? argument.substr(2) == flag.name
                                      : argument.size() == 2 && flag.letter != 0 && argument[1] == flag.letter;
  };
  const auto found = std::find_if(known.begin(), known.end(), is_meant);
  if (found != known.end()) return &*found;
  return is_meant(kHelp) ? &kHelp : nullptr;
}

std::unexpected<base::Error> unknown_flag(const std::string& typed, std::span<const Flag> known) {
  std::vector<std::string> names{"--help"};
  for (const Flag& flag : known) names.push_back("--" + std::string(flag.name));
  return usage_error("unknown flag: " + typed + suggestion(typed, names));
}

std::optional<bool> parse_switch(std::string_view text) {
  const std::string word = base::lower(text);
  if (word == "1" || word == "t" || word == "true") return true;
  if (word == "0" || word == "f" || word == "false") return false;
  return std::nullopt;
}

// The Levenshtein distance.
std::size_t edit_distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char letter : from) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i) {
      const std::size_t replaced = diagonal + (letter == to[i - 1] ? 0U : 1U);
      diagonal = row[i];
      row[i] = std::min({replaced, row[i] + 1, row[i - 1] + 1});
    }
  }
  return row.back();
}

}  // namespace

base::Result<Flags> Flags::parse(std::span<const std::string> arguments, std::span<const Flag> known) {
  Flags out;
  for (const Flag& flag : known) {
    if (!flag.fallback.empty()) out.values_.push_back({std::string(flag.name), std::string(flag.fallback), false});
  }
  bool only_words = false;  // after `--`
  for (std::size_t i = 0; i < arguments.size() && !out.has("help"); ++i) {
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
    if (flag == nullptr) return unknown_flag(argument.substr(0, equals), known);
    Value value{std::string(flag->name), equals == std::string::npos ? "true" : argument.substr(equals + 1)};
    if (flag->value.empty()) {
      const std::optional<bool> is_on = parse_switch(value.text);
      if (!is_on) return bad_value(value, "true or false");
      value.text = *is_on ? "true" : "false";
      value.is_off = !*is_on;
    } else if (equals == std::string::npos) {
      if (++i == arguments.size()) return usage_error("flag needs an argument: --" + value.name);
      value.text = arguments[i];
    }
    out.values_.push_back(std::move(value));
  }
  return out;
}

const Flags::Value* Flags::last(std::string_view name) const {
  const auto found = std::find_if(values_.rbegin(), values_.rend(), [&](const Value& value) { return value.name == name; });
  return found == values_.rend() ? nullptr : &*found;
}

bool Flags::has(std::string_view name) const { return is_given(name) && !last(name)->is_off; }

bool Flags::is_given(std::string_view name) const {
  const Value* const value = last(name);
  return value != nullptr && value->is_given;
}

std::string Flags::text(std::string_view name) const {
  const Value* const value = last(name);
  return value == nullptr ? "" : value->text;
}

std::unexpected<base::Error> bad_value(const Flags::Value& value, std::string_view expected) {
  return usage_error("--" + value.name + " takes " + std::string(expected) + ", not `" + value.text + "`");
}

std::string suggestion(std::string_view typed, const std::vector<std::string>& names) {
  std::size_t best = 3;  // a name that needs this many edits is not suggested
  std::string out;
  for (const std::string& name : names) {
    const std::size_t edits = typed.size() > 3 && name.starts_with(typed) ? 1 : edit_distance(typed, name);
    if (edits >= std::min(best, typed.size())) continue;
    best = edits;
    out = "; did you mean `" + name + "`?";
  }
  return out;
}

}  // namespace runs
