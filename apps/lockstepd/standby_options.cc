#include "apps/lockstepd/standby_options.h"

#include <string>
#include <utility>

#include "apps/lib/hosting/settings/discovery_options.h"
#include "core/base/utf8.h"

namespace lockstepd {

Parsed<bool> read_standby(const Settings& settings, Options& options) {
  if (settings.get("standby-source").empty()) {
    for (const std::string flag :
         {"standby-cacert", "standby-cert", "standby-key", "standby-user", "standby-password", "standby-listen-urls"}) {
      if (!settings.get(flag).empty()) return refuse(ExitCode::failed, "--" + flag + " needs --standby-source");
    }
    return true;
  }
  for (const auto& [one, other] : {std::pair("standby-cert", "standby-key"), std::pair("standby-user", "standby-password")}) {
    if (settings.get(one).empty() == settings.get(other).empty()) continue;
    return refuse(ExitCode::failed, std::string("--") + one + " and --" + other + " must be given together");
  }
  if (options.flight_bytes > 0) {
    return refuse(
        ExitCode::failed,
        "--flight-recorder-bytes cannot be combined with --standby-source, because a recording would contain the source's secrets");
  }
  io::real::tls::Settings& tls = options.tls.upstream.emplace();
  tls.dialling = {std::string(settings.get("standby-cert")), std::string(settings.get("standby-key"))};
  tls.trusted_ca_file = settings.get("standby-cacert");
  Parsed<std::vector<io::Address>> source =
      read_endpoints(settings, "standby-source", tls.dialling.is_given() || !tls.trusted_ca_file.empty());
  if (!source) return std::unexpected(source.error());
  for (io::Address& address : *source) {
    if (address.security != io::Security::none) address.security = io::Security::upstream;
  }
  etcd::StandbyConfig& config = options.config.standby;
  config = {std::move(*source),
            std::string(settings.get("standby-user")),
            std::string(settings.get("standby-password")),
            duration_of(settings, "standby-check-interval"),
            {}};
  if (!base::is_utf8(config.user) || !base::is_utf8(config.password))
    return refuse(ExitCode::failed, "--standby-user and --standby-password must be valid UTF-8");
  if (config.check_interval < std::chrono::seconds(1) || config.check_interval > std::chrono::hours(24)) {
    return refuse(ExitCode::failed, "--standby-check-interval must be between 1s and 24h");
  }
  return true;
}

}  // namespace lockstepd
