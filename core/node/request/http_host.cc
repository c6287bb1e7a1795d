#include "core/node/request/http_host.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "core/base/url.h"

namespace node::inline lockstep_internal {

namespace {

// A browser never looks such a host up in DNS.
bool is_literal_host(std::string_view host) {
  const bool is_ipv6 = host.starts_with('[') || host.contains(':');
  return host.find_first_not_of(is_ipv6 ? "[]:.0123456789abcdef" : ".0123456789") == std::string_view::npos;
}

// DNS ignores case and a final dot. An operator who lists a host with its port means that host.
std::string canonical_host(std::string_view host) {
  host = host_without_port(host);
  return base::lower(host.ends_with('.') ? host.substr(0, host.size() - 1) : host);
}

bool has_url_with_host(const std::vector<std::string>& urls, std::string_view host) {
  return std::ranges::any_of(urls, [host](const std::string& text) {
    const base::Result<base::Url> url = base::parse_url(text);
    return url && canonical_host(url->host) == host;
  });
}

}  // namespace

// Like Go's net.SplitHostPort. Text that is not host:port is returned whole.
std::string_view host_without_port(std::string_view host) {
  const std::size_t colon = host.rfind(':');
  if (colon == std::string_view::npos) return host;
  const std::string_view name = host.substr(0, colon);
  if (host.find_first_of("[]", colon) != std::string_view::npos) return host;
  if (name.starts_with('[') && name.find_first_of("[]", 1) == name.size() - 1 && name.back() == ']') return name.substr(1, name.size() - 2);
  return name.find_first_of(":[]") == std::string_view::npos ? name : host;
}

bool serves_host(const Context& context, std::string_view host) {
  const Config& config = context.config;
  const std::vector<std::string>& listed = config.host_whitelist;
  if (std::ranges::contains(listed, std::string_view("*")) || std::ranges::contains(listed, host)) return true;
  if (!context.tuning.refuses_foreign_pages) return listed.empty();

  const std::string name = canonical_host(host);
  if (is_literal_host(name) || name == "localhost" || std::ranges::contains(listed, name, canonical_host)) return true;
  return has_url_with_host(config.advertise_client_urls, name) || has_url_with_host(config.initial_advertise_peer_urls, name);
}

}  // namespace node
