#include "core/node/gateway/json_mask.h"

#include <cstddef>
#include <utility>

namespace node::inline lockstep_internal {
namespace {

bool is_capital_letter(char c) { return c >= 'A' && c <= 'Z'; }
bool is_small_letter(char c) { return c >= 'a' && c <= 'z'; }

// In protobuf's mapping, each capital begins a word. A name that begins with a capital is outside the mapping, and may have an acronym:
// `URLPath` is `url_path`.
void append_field_name(std::string& path, std::string_view name) {
  const bool has_acronyms = !name.empty() && is_capital_letter(name.front());
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (!is_capital_letter(name[i])) {
      path.push_back(name[i]);
      continue;
    }
    const bool begins_name = i == 0 || name[i - 1] == '_';
    const bool begins_word = i + 1 < name.size() && is_small_letter(name[i + 1]);
    const bool continues_acronym = !begins_name && has_acronyms && is_capital_letter(name[i - 1]) && !begins_word;
    if (!begins_name && !continues_acronym) path.push_back('_');
    path.push_back(static_cast<char>(name[i] - 'A' + 'a'));
  }
}

// Moves the front of `rest` to `path`, up to a comma or a parenthesis. A map's key in quotes stays as it is.
bool take_mask_path(std::string_view& rest, std::string& path) {
  while (!rest.empty() && rest.substr(0, 1).find_first_of(",()") != 0) {
    if (rest.front() == '"') {
      const std::size_t closing = rest.find('"', 1);
      if (closing == std::string_view::npos) return false;
      path.append(rest.substr(0, closing + 1));
      rest.remove_prefix(closing + 1);
    } else if (rest.front() == '.') {
      path.push_back('.');
      rest.remove_prefix(1);
    } else {
      const std::string_view name = rest.substr(0, rest.find_first_of(",().\""));
      if (name.ends_with('_') || name.find("__") != std::string_view::npos) return false;
      append_field_name(path, name);
      rest.remove_prefix(name.size());
    }
  }
  return true;
}

}  // namespace

std::optional<std::vector<std::string>> parse_json_mask(std::string_view text) {
  constexpr std::size_t kMaskGrowthMax = 64;  // each path in parentheses repeats the prefix
  std::vector<std::string> paths;
  std::string path;
  std::vector<std::size_t> prefixes = {0};  // the size of `path` at each open parenthesis
  std::size_t bytes = 0;
  for (std::string_view rest = text;; rest.remove_prefix(1)) {
    path.resize(prefixes.back());
    const bool has_segment = !rest.empty() && rest.substr(0, 1).find_first_of(",()") != 0;
    if (has_segment && !path.empty() && !rest.starts_with('[')) path.push_back('.');
    if (!take_mask_path(rest, path)) return std::nullopt;
    if (rest.starts_with('(')) {
      prefixes.push_back(path.size());
      continue;
    }
    if (has_segment) {
      bytes += path.size();
      if (bytes > kMaskGrowthMax * text.size()) return std::nullopt;
      paths.push_back(path);
    }
    if (rest.empty()) break;
    if (rest.starts_with(')')) prefixes.pop_back();
    if (prefixes.empty()) return std::nullopt;
  }
  return prefixes.size() == 1 ? std::optional(std::move(paths)) : std::nullopt;
}

}  // namespace node
