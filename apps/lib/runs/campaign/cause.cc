#include "apps/lib/runs/campaign/cause.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <string_view>

#include "core/base/hash.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

constexpr std::ptrdiff_t kFindingsPerOracleMax = 10;

// Messages print requests, responses and rows in braces or brackets. Bytes outside ASCII would not survive a round trip through JSON.
std::string without_values(std::string_view shape) {
  std::string out;
  int depth = 0;
  for (const char letter : shape) {
    if ((letter == '}' || letter == ']') && depth > 0) --depth;
    if (depth == 0 && static_cast<unsigned char>(letter) < 0x80) out += letter;
    if (letter == '{' || letter == '[') ++depth;
  }
  return out;
}

// Lists of members and indexes have any length.
std::string without_lists(std::string shape) {
  for (const std::string_view pair : {"#.#", "#, #", "# and #", "# #"}) {
    for (std::size_t at = shape.find(pair); at != std::string::npos; at = shape.find(pair, at)) shape.replace(at, pair.size(), "#");
  }
  return shape;
}

Cause named_cause(const std::string& oracle, std::string text) {
  std::string id;
  for (const char letter : oracle) {
    const auto byte = static_cast<unsigned char>(letter);
    id += std::isalnum(byte) != 0 ? static_cast<char>(std::tolower(byte)) : '-';
  }
  id += "-" + base::to_text(base::hash128(oracle + "\n" + text)).substr(0, 8);
  return {std::move(id), std::move(text)};
}

}  // namespace

Cause cause_of(const sim::Verdict& verdict, const std::map<std::string, Finding>& findings) {
  const std::string shape = sim::shape_of(verdict);
  // Every character of an assertion is part of its identity.
  Cause cause = named_cause(verdict.oracle, verdict.kind == sim::VerdictKind::crash ? shape : without_lists(without_values(shape)));
  const auto has_same_oracle = [&verdict](const auto& entry) { return entry.second.oracle == verdict.oracle; };
  if (findings.contains(cause.id) || std::count_if(findings.begin(), findings.end(), has_same_oracle) < kFindingsPerOracleMax) return cause;
  return named_cause(verdict.oracle, "further failures with other messages");
}

}  // namespace runs::campaign
