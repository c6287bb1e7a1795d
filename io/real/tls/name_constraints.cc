#include "io/real/tls/name_constraints.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "io/real/socket_address.h"
#include "io/real/tls/machine_names.h"

namespace io::real::tls::inline lockstep_internal {

namespace {

bool equals_ignoring_case(std::string_view left, std::string_view right) {
  const auto folded = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return std::equal(left.begin(), left.end(), right.begin(), right.end(), [&](char a, char b) { return folded(a) == folded(b); });
}

// `a.test` covers itself and its subdomains, `.a.test` only its subdomains. An exclusion also covers a wildcard that could match it.
bool covers_domain(std::string_view constraint, std::string_view name, bool is_exclusion) {
  if (constraint.empty()) return true;
  if (is_exclusion && name.starts_with('*')) {
    const std::size_t ours = constraint.find('.');
    const std::size_t theirs = name.find('.');
    if (std::max(ours, theirs) != std::string_view::npos && equals_ignoring_case(constraint.substr(ours), name.substr(theirs))) return true;
  }
  if (name.size() < constraint.size()) return false;
  const std::size_t start = name.size() - constraint.size();
  return (start == 0 || constraint.front() == '.' || name[start - 1] == '.') && equals_ignoring_case(name.substr(start), constraint);
}

bool covers_email(std::string_view constraint, std::string_view email, bool is_exclusion) {
  const std::size_t domain = email.find('@') + 1;
  if (constraint.find('@') == std::string_view::npos) return covers_domain(constraint, email.substr(domain), is_exclusion);
  return constraint.starts_with(email.substr(0, domain)) && equals_ignoring_case(constraint.substr(domain), email.substr(domain));
}

bool covers_ip(std::string_view range, std::string_view ip, bool /*is_exclusion*/) {
  if (range.size() != 2 * ip.size()) return false;
  for (std::size_t i = 0; i < ip.size(); ++i) {
    if (((ip[i] ^ range[i]) & range[ip.size() + i]) != 0) return false;
  }
  return true;
}

// Quoted and escaped local parts are not supported.
bool is_plain_email(std::string_view email) {
  const std::size_t at = email.find('@');
  return at != std::string_view::npos && at > 0 && is_domain(email.substr(0, at)) && is_domain(email.substr(at + 1)) &&
         email.find_first_of("\"(),:;<>[\\]") > at;
}

bool is_named_host(std::string_view host) {
  return !host.empty() && is_domain(host) && !host.starts_with('[') && !SocketAddress::from_literal({std::string(host), 0});
}

struct NameType {
  std::string_view label;
  std::vector<std::string> GeneralNames::* list;
  bool (*is_comparable)(std::string_view name);
  bool (*covers)(std::string_view constraint, std::string_view name, bool is_exclusion);
};
constexpr NameType kNameTypes[] = {
    {"IP address", &GeneralNames::ips, [](std::string_view /*ip*/) { return true; }, &covers_ip},
    {"DNS name", &GeneralNames::dns, &is_domain, &covers_domain},
    {"URI host", &GeneralNames::uri_hosts, &is_named_host, &covers_domain},
    {"email address", &GeneralNames::emails, &is_plain_email, &covers_email},
};

}  // namespace

base::Status check_name_constraints(const CertificateFields& ca, const GeneralNames& names, std::size_t& comparisons_left) {
  if (!ca.has_name_constraints) return {};
  for (const NameType& type : kNameTypes) {
    const std::vector<std::string>& permitted = ca.permitted.*type.list;
    const std::vector<std::string>& excluded = ca.excluded.*type.list;
    const std::size_t comparisons = (names.*type.list).size() * (1 + permitted.size() + excluded.size());
    if (comparisons > comparisons_left) return base::fail(base::Code::invalid, "too many names and name constraints to compare");
    comparisons_left -= comparisons;
    for (const std::string& name : names.*type.list) {
      const auto is_covered = [&](const std::vector<std::string>& constraints, bool is_exclusion) {
        return std::any_of(constraints.begin(), constraints.end(), [&](const auto& one) { return type.covers(one, name, is_exclusion); });
      };
      const auto refuse = [&](const char* why) {
        const std::string text = type.list == &GeneralNames::ips ? ip_text(name) : base::escaped(name);
        return base::fail(base::Code::invalid, std::string(type.label) + " \"" + text + "\" " + why);
      };
      if (!type.is_comparable(name)) return refuse("cannot be matched against constraints");
      if (!permitted.empty() && !is_covered(permitted, false)) return refuse("is not permitted by any constraint");
      if (is_covered(excluded, true)) return refuse("is excluded by a constraint");
    }
  }
  return {};
}

}  // namespace io::real::tls
