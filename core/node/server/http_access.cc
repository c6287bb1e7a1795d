#include "core/node/server/http_access.h"

#include <algorithm>
#include <chrono>

#include "core/base/text.h"
#include "core/node/request/http_host.h"

namespace node::inline lockstep_internal {
namespace {

constexpr base::Duration kTimeBetweenLines = std::chrono::seconds(1);

bool allows(const std::vector<std::string>& list, std::string_view one) {
  return std::any_of(list.begin(), list.end(), [one](const std::string& each) { return each == "*" || each == one; });
}

// The scheme may differ, because a proxy may terminate TLS.
bool is_own_origin(const rpc::HttpRequest& request, std::string_view origin) {
  const std::string host = base::lower(request.header("host").value_or(""));
  return origin == "http://" + host || origin == "https://" + host;
}

// An operator's browser presents its certificate, or uses its forwarded socket, for every page. These are a service's paths.
bool is_administration(std::string_view path) {
  const bool is_for_ui = path == "/v3/maintenance/status" || path == "/v3/cluster/member/list";
  return (path.starts_with("/v3/") || path.starts_with("/v3beta/")) && !is_for_ui;
}

// A browser omits the scheme's default port from an origin, and our URLs always have one.
std::string with_port(std::string_view origin) {
  const bool has_port = origin.rfind(':') != origin.find(':') && !origin.ends_with(']');
  return std::string(origin) + (has_port ? "" : origin.starts_with("https:") ? ":443" : ":80");
}

std::string without_localhost(std::string url) {
  constexpr std::string_view kLocalhost = "://localhost:";
  if (const std::size_t at = url.find(kLocalhost); at != std::string::npos) url.replace(at, kLocalhost.size(), "://127.0.0.1:");
  return url;
}

}  // namespace

rpc::HttpAdmission HttpAccess::admit(const rpc::HttpCall& call) {
  const rpc::HttpRequest& request = call.request();
  if (!call.is_secure()) {
    const std::string_view host = host_without_port(request.header("host").value_or(std::string_view()));
    if (!serves_host(context_, host)) {
      log_refusal("refused an HTTP request for a host that is not in --host-whitelist", "host", host);
      return {{},
              rpc::http_error(421, "this member does not serve host \"" + std::string(host) +
                                       "\": add it to the server's --host-whitelist, or use https, which accepts any host")};
    }
  } else if (std::optional<rpc::HttpResponse> refusal = context_.callers.refused_over_tls(call)) {
    return {{}, std::move(refusal)};
  }
  const std::optional<std::string_view> origin = request.header("origin");
  if (context_.tuning.refuses_foreign_pages && origin && !is_own_origin(request, *origin) && !is_from_ui(request, *origin)) {
    if (is_administration(request.path)) return {{}, rpc::http_error(403, "no page of another origin may administer this member")};
    if (!is_listed(*origin)) {
      log_refusal("refused an HTTP request from an origin that is not in --cors", "origin", *origin);
      return {{}, rpc::http_error(403, "this member does not serve pages of another origin; add the origin to its --cors")};
    }
  }
  rpc::HttpAdmission admission;
  admission.headers = cors_headers(request);
  if (request.method == "OPTIONS") admission.answer.emplace();
  return admission;
}

bool HttpAccess::is_listed(std::string_view origin) const {
  const std::vector<std::string>& listed = context_.config.cors_origins;
  if (allows(listed, origin)) return true;
  return context_.tuning.refuses_foreign_pages ? allows(listed, with_port(origin)) : listed.empty();
}

// The page /ui of one member requests the status of the others.
bool HttpAccess::is_from_ui(const rpc::HttpRequest& request, std::string_view origin) const {
  if (request.path != "/v3/maintenance/status") return false;
  const std::string page = without_localhost(with_port(origin));
  for (const auto& [id, member] : context_.machine.members().all()) {
    for (const std::string& url : member.member_attributes().client_urls()) {
      if (without_localhost(url) == page) return true;
    }
  }
  return false;
}

std::vector<rpc::HttpHeader> HttpAccess::cors_headers(const rpc::HttpRequest& request) const {
  const bool is_as_etcd = context_.tuning.exposed_headers.empty();
  const std::string_view origin = is_listed("*") ? "*" : request.header("origin").value_or("");
  if (!is_listed(origin) && !is_from_ui(request, origin)) return {};

  std::vector<rpc::HttpHeader> headers = {{"Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"},
                                          {"Access-Control-Allow-Origin", std::string(origin)},
                                          {"Access-Control-Allow-Headers", "accept, content-type, authorization"}};
  if (is_as_etcd || !request.header("origin")) return headers;

  // No fixed list could name the headers that a service's authenticator reads.
  if (const std::string_view wanted = request.header("access-control-request-headers").value_or(""); !wanted.empty()) {
    headers.back().value.append(", ").append(wanted);
    headers.push_back({"Access-Control-Max-Age", "600"});
  }
  headers.push_back({"Access-Control-Expose-Headers", std::string(context_.tuning.exposed_headers)});
  headers.push_back({"Vary", "Origin"});
  return headers;
}

void HttpAccess::log_refusal(std::string_view message, std::string_view field, std::string_view value) {
  const base::Instant now = context_.world.clock.now();
  if (now < quiet_until_) return;
  quiet_until_ = now + kTimeBetweenLines;
  context_.world.observer.log(io::Level::warn, message, {{field, value}});
}

}  // namespace node
