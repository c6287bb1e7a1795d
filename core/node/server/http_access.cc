#include "core/node/server/http_access.h"

#include <algorithm>
#include <chrono>

namespace node::inline lockstep_internal {
namespace {

constexpr base::Duration kTimeBetweenLines = std::chrono::seconds(1);

// An empty list allows everything, as `*` does.
bool allows(const std::vector<std::string>& list, std::string_view one) {
  return list.empty() || std::any_of(list.begin(), list.end(), [one](const std::string& each) { return each == "*" || each == one; });
}

std::vector<rpc::HttpHeader> headers_for(std::string_view origin) {
  return {{"Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"},
          {"Access-Control-Allow-Origin", std::string(origin)},
          {"Access-Control-Allow-Headers", "accept, content-type, authorization"}};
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

rpc::HttpAdmission HttpAccess::admit(const rpc::HttpCall& call) {
  const Config& config = context_.config;
  const rpc::HttpRequest& request = call.request();
  if (!call.is_secure()) {
    const std::string_view host = host_without_port(request.header("host").value_or(std::string_view()));
    if (!allows(config.host_whitelist, host)) {
      log_refusal(host);
      return {{},
              rpc::http_error(421, "this member does not serve host \"" + std::string(host) +
                                       "\": add it to the server's --host-whitelist, or use https, which accepts any host")};
    }
  } else if (std::optional<rpc::HttpResponse> refusal = context_.callers.refused_over_tls(call)) {
    return {{}, std::move(refusal)};
  }
  rpc::HttpAdmission admission;
  const std::string_view origin = request.header("origin").value_or(std::string_view());
  if (allows(config.cors_origins, "*")) {
    admission.headers = headers_for("*");
  } else if (allows(config.cors_origins, origin)) {
    admission.headers = headers_for(origin);
  }
  if (request.method == "OPTIONS") admission.answer.emplace();
  return admission;
}

void HttpAccess::log_refusal(std::string_view host) {
  const base::Instant now = context_.world.clock.now();
  if (now < quiet_until_) return;
  quiet_until_ = now + kTimeBetweenLines;
  context_.world.observer.log(io::Level::warn, "refused an HTTP request for a host that is not in --host-whitelist", {{"host", host}});
}

}  // namespace node
