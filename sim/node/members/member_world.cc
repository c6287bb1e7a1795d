#include "sim/node/members/member_world.h"

#include <memory>
#include <utility>

#include "io/sim/tls.h"
#include "io/with_network.h"
#include "sim/addresses.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::uint32_t kExchangedPerMillion = 10'000;

io::Address secured(io::Address address) {
  if (address.port != kClientPort && address.port != kCollectorPort) address.security = io::Security::members;
  return address;
}

}  // namespace

MemberWorld::MemberWorld(const io::World& outer, const std::string& host, std::uint32_t serial, bool speaks_tls)
    : outer_(outer), secure_(outer_), ports_(secure_), world_(speaks_tls ? io::with_network(outer_, ports_) : outer_) {
  if (!speaks_tls) return;
  io::sim::ModelCertificate own{{"member", {host}, {}, std::to_string(serial)}, "the group's"};
  secure_.secure_members(
      std::make_shared<io::sim::ModelTrust>(outer_, std::move(own), io::Admission{{"member"}, {}}, kExchangedPerMillion));
}

base::Result<std::unique_ptr<io::Listener>> MemberWorld::PeerPorts::listen(const io::Address& address, io::ListenHandler& handler) {
  return network_.listen(secured(address), handler);
}

std::unique_ptr<io::Stream> MemberWorld::PeerPorts::connect(const io::Address& address, io::StreamHandler& handler) {
  return network_.connect(secured(address), handler);
}

}  // namespace sim
