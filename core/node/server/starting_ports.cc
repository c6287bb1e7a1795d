#include "core/node/server/starting_ports.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/node/server/client_port.h"

namespace node::inline lockstep_internal {

base::Status StartingPorts::bind() {
  for (const std::vector<io::Address>& addresses : {first_client_addresses(config_), config_.listen_http, config_.listen_metrics}) {
    if (base::Status opened = listener_.open(addresses); !opened) return opened;
  }
  return {};
}

// After a failure, ClientPort tries again and logs the error.
void StartingPorts::bind_admin_socket() {
  if (config_.admin_socket) static_cast<void>(listener_.open({*config_.admin_socket}));
}

void StartingPorts::serve_metrics_probes() {
  if (!config_.listen_metrics.empty()) probes_ = std::make_unique<StartingProbes>(world_, listener_, config_.listen_metrics);
}

void StartingPorts::serve_repair_probes(const Repairs& repairs) {
  serve_probes("the member is repairing itself; use another member", &repairs);
}

// A client port with TLS cannot turn gRPC clients away before their first call, so its connections wait, as they do during any start.
void StartingPorts::serve_probes(std::string_view reason, const Repairs* repairs) {
  std::vector<io::Address> addresses = config_.listen_metrics;
  addresses.insert(addresses.end(), config_.listen_http.begin(), config_.listen_http.end());
  std::ranges::copy_if(first_client_addresses(config_), std::back_inserter(addresses),
                       [](const io::Address& one) { return one.security == io::Security::none; });
  probes_.reset();
  probes_ = std::make_unique<StartingProbes>(world_, listener_, std::move(addresses), reason, repairs);
}

void StartingPorts::await_founding(FoundingPort::Found found) {
  ASSERT(!awaits_founding_);
  awaits_founding_ = true;
  serve_probes(peer::kAwaitsFoundingText, nullptr);
  if (config_.admin_socket) founding_port_ = std::make_unique<FoundingPort>(world_, listener_, *config_.admin_socket, std::move(found));
}

void StartingPorts::on_booted() {
  awaits_founding_ = false;
  founding_port_.reset();
  probes_.reset();
}

}  // namespace node
