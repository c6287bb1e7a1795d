#include "core/etcd/auth/jwt_options.h"

#include <algorithm>

namespace etcd::inline lockstep_internal {

namespace {

std::unexpected<base::Error> bad_token_options(const std::string& why) {
  return base::fail(base::Code::invalid, std::string(kInvalidAuthOptions) + ": " + why);
}

}  // namespace

std::string TokenOptions::get(std::string_view name) const {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

base::Result<TokenOptions> parse_token_options(std::string_view text) {
  TokenOptions options;
  std::size_t end = std::min(text.find(','), text.size());
  options.kind = text.substr(0, end);
  while (end < text.size()) {
    text.remove_prefix(end + 1);
    end = std::min(text.find(','), text.size());
    const std::string_view part = text.substr(0, end);
    const std::size_t equals = part.find('=');
    if (equals == std::string_view::npos || part.find('=', equals + 1) != std::string_view::npos) {
      return bad_token_options("`" + std::string(part) + "` does not have the form name=value");
    }
    const std::string name(part.substr(0, equals));
    if (!options.values.emplace(name, part.substr(equals + 1)).second) return bad_token_options(name + " is given twice");
  }
  return options;
}

}  // namespace etcd
