#include "apps/lib/hosting/settings/dns/host_names.h"

#include <algorithm>
#include <utility>

namespace hosting::inline lockstep_internal {

SystemHostNames::~SystemHostNames() {
  for (const std::unique_ptr<Waiting>& one : waiting_) resolver_.cancel(*one);
}

void SystemHostNames::look_up(const std::string& host, node::ResolvedHost& answer) {
  waiting_.push_back(std::make_unique<Waiting>(*this, answer));
  resolver_.resolve({host, 0}, *waiting_.back());
}

void SystemHostNames::cancel(node::ResolvedHost& answer) {
  const auto found = std::find_if(waiting_.begin(), waiting_.end(), [&answer](const auto& one) { return &one->answer == &answer; });
  if (found == waiting_.end()) return;
  resolver_.cancel(**found);
  waiting_.erase(found);
}

void SystemHostNames::Waiting::on_resolved(base::Result<std::vector<io::real::SocketAddress>> addresses) {
  std::vector<std::string> hosts;
  if (addresses) {
    for (const io::real::SocketAddress& address : *addresses) hosts.push_back(address.address().host);
  }
  node::ResolvedHost& to = answer;
  std::erase_if(names.waiting_, [this](const auto& one) { return one.get() == this; });  // destroys this object
  to.on_addresses(std::move(hosts));
}

}  // namespace hosting
