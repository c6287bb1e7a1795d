#include "core/node/gateway/json_mask.h"

#include <ranges>
#include <utility>

namespace node::inline lockstep_internal {

std::optional<std::vector<std::string>> parse_json_mask(std::string_view text) {
  if (text.find_first_of("()\"") != std::string_view::npos) return std::nullopt;
  std::vector<std::string> paths;
  for (const auto written : std::views::split(text, ',')) {
    std::string path;
    for (const char c : written) {
      const bool is_capital = c >= 'A' && c <= 'Z';
      if (is_capital) path.push_back('_');
      path.push_back(is_capital ? static_cast<char>(c - 'A' + 'a') : c);
    }
    const std::string dotted = "." + path + ".";
    if (path.empty() || dotted.contains("._") || dotted.contains("_.") || dotted.contains("__")) return std::nullopt;
    paths.push_back(std::move(path));
  }
  return paths;
}

}  // namespace node
