#include "apps/lib/hosting/settings/tracing_options.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "apps/lib/hosting/settings/values.h"
#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "io/address.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr std::int64_t kMillion = 1'000'000;

base::Duration warning_after(const Settings& settings, std::string_view flag) {
  const std::optional<base::Duration> duration = parse_duration(settings.get(flag));
  ASSERT(duration.has_value());
  return *duration;
}

std::unexpected<Refusal> refused_tracing(std::string text) { return refuse(ExitCode::failed, std::move(text)); }

Parsed<node::TracingConfig> read_tracing(const Settings& settings) {
  node::TracingConfig tracing;
  tracing.is_enabled = parse_boolean(settings.get("enable-distributed-tracing")) == true;
  if (!tracing.is_enabled) return tracing;  // like etcd, ignore the other tracing flags
  const std::int64_t rate = parse_number(settings.get("distributed-tracing-sampling-rate")).value_or(0);
  if (rate < 0 || rate > kMillion) {
    if (!settings.program->is_etcd()) return refused_tracing("--distributed-tracing-sampling-rate must be between 0 and 1000000");
    const std::string why = rate < 0 ? "tracing sampling rate must be positive" : "tracing sampling rate must be less than 1000000";
    return refused_tracing("distributed tracing configurition is not valid: (" + why + ")");  // the misspelling is etcd's
  }
  tracing.samples_per_million = static_cast<std::uint32_t>(rate);
  const std::string address(settings.get("distributed-tracing-address"));
  base::Result<io::Address> collector = io::parse_address(address);
  if (!collector || collector->port == 0 || collector->host.empty()) {
    return refused_tracing("--distributed-tracing-address \"" + address + "\" does not have the form host:port");
  }
  for (const std::string_view flag : {"distributed-tracing-service-name", "distributed-tracing-instance-id"}) {
    if (!base::is_utf8(settings.get(flag))) return refused_tracing("--" + std::string(flag) + " is not valid UTF-8");
  }
  tracing.collector = std::move(*collector);
  tracing.service_name = settings.get("distributed-tracing-service-name");
  tracing.instance_id = settings.get("distributed-tracing-instance-id");
  return tracing;
}

}  // namespace

Parsed<bool> fill_insight(const Settings& settings, io::Level log_level, node::Config& config) {
  config.warning_apply_duration = warning_after(settings, "warning-apply-duration");
  config.warning_unary_request_duration = warning_after(settings, "warning-unary-request-duration");
  if (config.warning_unary_request_duration == base::Duration(0)) {
    config.warning_unary_request_duration = node::Config().warning_unary_request_duration;
  }
  config.has_profiles = parse_boolean(settings.get("enable-pprof")) == true || log_level == io::Level::debug;
  config.has_log_api = parse_boolean(settings.get("enable-log-api")) == true;
  Parsed<node::TracingConfig> tracing = read_tracing(settings);
  if (!tracing) return std::unexpected(tracing.error());
  config.tracing = std::move(*tracing);
  return true;
}

}  // namespace hosting
