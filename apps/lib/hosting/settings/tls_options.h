// apps/lib/hosting/settings/tls_options.h: reads the TLS flags (TLS reference §1 to §4, §6).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/lib/hosting/settings/command_line.h"
#include "core/node/config.h"
#include "io/real/tls/settings.h"

namespace hosting::inline lockstep_internal {

// A certificate that the member generates at its first start.
struct SelfSigned {
  std::string directory;
  std::vector<std::string> hosts;
  int years = 0;
};

struct TlsOptions {
  // Each is unset if no URL and no flag requires TLS for that side.
  std::optional<io::real::tls::Settings> clients;
  std::optional<io::real::tls::Settings> members;
  std::optional<io::real::tls::Settings> monitors;  // the client settings, for --listen-metrics-urls
  std::optional<io::real::tls::Settings> upstream;  // for another cluster; the program sets it
  std::vector<SelfSigned> self_signed;
};

// Rejects contradictory settings, and an https listener without a certificate. `config` must already contain the listen addresses. Adds a
// warning for each setting that has no effect.
Parsed<TlsOptions> read_tls(const Settings& settings, const node::Config& config, const std::string& data_directory,
                            std::vector<std::string>& warnings);

}  // namespace hosting
