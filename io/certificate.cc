#include "io/certificate.h"

#include <algorithm>

#include "core/base/log_text.h"
#include "core/base/text.h"

namespace io::inline lockstep_internal {

namespace {

base::Error refused(std::string text) { return {base::Code::invalid, std::move(text)}; }

std::string in_quotes(std::string_view text) { return '"' + base::escaped_utf8(text) + '"'; }

// `*` matches exactly one label, the first. A malformed pattern or host matches only its exact copy. Both are in lower case.
bool is_match(std::string_view pattern, std::string_view host) {
  const bool is_wildcard = pattern.starts_with("*.");
  if (!is_host_name(host) || !is_host_name(pattern.substr(is_wildcard ? 2 : 0)) || pattern.ends_with('.')) {
    return pattern == host && !host.empty() && host != ".";
  }
  if (host.ends_with('.')) host.remove_suffix(1);
  if (!is_wildcard) return pattern == host;
  const std::size_t dot = host.find('.');
  return dot != std::string_view::npos && pattern.substr(1) == host.substr(dot);
}

// Matches by a reverse lookup of the address, or a forward lookup of the names. If neither matches, reports the resolver's last error.
base::Status check_caller_names(const std::vector<std::string>& dns_names, const std::string& ip_address, NameService& service) {
  base::Status failure;
  if (const auto own = service.names_of(ip_address)) {
    for (std::string name : *own) {
      if (name.ends_with('.')) name.pop_back();
      for (const std::string& allowed : dns_names) {
        // Any number of labels, unlike for a server's name.
        if (allowed.starts_with("*.") ? name.ends_with(allowed.substr(1)) : name == allowed) return {};
      }
    }
  } else {
    failure = base::fail(own.error());
  }
  for (const std::string& name : dns_names) {
    if (name.starts_with("*.")) continue;
    const auto addresses = service.addresses_of(name);
    if (!addresses) failure = base::fail(addresses.error());
    else if (std::ranges::contains(*addresses, ip_address)) return {};
  }
  std::string listed;
  for (const std::string& name : dns_names) listed += (listed.empty() ? "" : " ") + in_quotes(name);
  return base::fail(refused("tls: " + in_quotes(ip_address) + " does not match any of DNSNames [" + listed + "]" +
                            (failure ? "" : " (" + failure.error().detail + ")")));
}

}  // namespace

bool is_literal_address(std::string_view host) {
  return host.find(':') != std::string_view::npos ||
         (host.find_first_not_of("0123456789.") == std::string_view::npos && std::count(host.begin(), host.end(), '.') == 3);
}

bool is_host_name(std::string_view name) {
  char before = '.';
  for (const char c : base::lower(name)) {
    const bool may_begin_label = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
    if (!may_begin_label && (before == '.' || (c != '.' && c != '-'))) return false;
    before = c;
  }
  return !name.empty();
}

base::Status check_host(const Certificate& certificate, std::string_view host) {
  if (is_literal_address(host)) {
    if (std::ranges::contains(certificate.ip_addresses, host)) return {};
    if (certificate.ip_addresses.empty()) {
      return base::fail(refused("x509: cannot validate certificate for " + std::string(host) + " because it doesn't contain any IP SANs"));
    }
    return base::fail(refused("x509: certificate is valid for " + base::joined(certificate.ip_addresses) + ", not " + std::string(host)));
  }
  const std::string wanted = base::lower(host);
  for (const std::string& name : certificate.dns_names) {
    if (is_match(base::lower(name), wanted)) return {};
  }
  if (certificate.dns_names.empty()) {
    return base::fail(refused("x509: certificate is not valid for any names, but wanted to match " + std::string(host)));
  }
  return base::fail(refused("x509: certificate is valid for " + base::joined(certificate.dns_names) + ", not " + std::string(host)));
}

base::Status admit(const Certificate& certificate, const Admission& admission) {
  const bool is_name_right = admission.common_names.empty() || std::ranges::contains(admission.common_names, certificate.common_name);
  const bool is_host_right = admission.host_names.empty() || std::ranges::any_of(admission.host_names, [&](const std::string& host) {
                               return check_host(certificate, host).has_value();
                             });
  if (is_name_right && is_host_right) return {};
  return base::fail(refused("client certificate authentication failed"));
}

base::Status check_caller(const Certificate& certificate, const std::string& ip_address, NameService& names) {
  if (certificate.ip_addresses.empty() && certificate.dns_names.empty()) return {};
  if (!certificate.ip_addresses.empty()) {
    base::Status fits = check_host(certificate, ip_address);
    if (fits || certificate.dns_names.empty()) return fits;
  }
  return check_caller_names(certificate.dns_names, ip_address, names);
}

}  // namespace io
