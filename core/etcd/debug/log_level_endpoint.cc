#include "core/etcd/debug/log_level_endpoint.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::pair<std::string_view, io::Level> kLevelNames[] = {{"debug", io::Level::debug}, {"info", io::Level::info},
                                                                  {"warn", io::Level::warn},   {"error", io::Level::error},
                                                                  {"panic", io::Level::fatal}, {"fatal", io::Level::fatal}};

std::string_view name_of(io::Level level) {
  for (const auto& [name, value] : kLevelNames) {
    if (value == level) return level == io::Level::fatal ? "fatal" : name;
  }
  return {};
}

// Returns nullopt if the body is malformed, or names an unknown level.
std::optional<io::Level> level_in(std::string_view body) {
  if (body.size() > rpc::kFreeHttpBytes) return std::nullopt;  // parsing megabytes would stall the loop
  const nlohmann::json json = nlohmann::json::parse(body, nullptr, false);
  if (!json.is_object() || !json.contains("level") || !json["level"].is_string()) return std::nullopt;
  for (const auto& [name, value] : kLevelNames) {
    if (name == json["level"].get_ref<const std::string&>()) return value;
  }
  return std::nullopt;
}

// An HTTP client. As at the JSON gateway, only its token identifies it, not its certificate.
class PageCaller final : public rpc::CallContext {
 public:
  explicit PageCaller(const rpc::HttpCall& call) : call_(call) {}
  std::optional<std::string_view> metadata(std::string_view name) const override {
    return name == "authorization" ? call_.request().header(name) : std::nullopt;
  }
  std::optional<base::Instant> deadline() const override { return std::nullopt; }
  std::string peer_text() const override { return call_.peer_text(); }
  std::string_view verified_identity() const override { return {}; }

 private:
  const rpc::HttpCall& call_;
};

}  // namespace

void LogLevelEndpoint::handle(rpc::HttpCall& call) {
  const rpc::HttpRequest& request = call.request();
  if (request.method != "GET" && request.method != "PUT") return call.respond(rpc::http_method_not_allowed("GET, PUT"));
  if (context_.is_stopped) return call.respond(rpc::http_error(503, "this member is stopping"));
  if (!context_.machine.users().is_enabled()) {
    return call.respond(
        rpc::http_error(403, "only root may do this, and authentication is off: send the process SIGUSR1 or SIGUSR2 instead"));
  }
  const std::expected<Access, ErrorId> access = context_.callers.access_without_waiting(PageCaller(call));
  if (const std::optional<ErrorId> refused = access ? access->as_admin() : access.error()) {
    return call.respond(rpc::http_error(refused == ErrorId::login_not_applied ? 503 : 403, wire_error(*refused).text));
  }
  node::ProcessTools& tools = *context_.config.tools;
  if (request.method == "PUT") {
    const std::optional<io::Level> level = level_in(request.body);
    if (!level) return call.respond(rpc::http_error(400, R"(the body must be {"level":"debug"}, or name info, warn, error or fatal)"));
    tools.set_log_level(*level);
  }
  rpc::HttpResponse response;
  response.content_type = "application/json";
  response.body = "{\"level\":\"" + std::string(name_of(tools.log_level())) + "\"}\n";
  call.respond(std::move(response));
}

}  // namespace etcd
