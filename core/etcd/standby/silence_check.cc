#include "core/etcd/standby/silence_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/etcd/standby/source_member.h"
#include "io/address.h"

namespace etcd::inline lockstep_internal {

SilenceCheck::SilenceCheck(Session& session)
    : session_(session),
      promotion_(session.transition(session.state().phase() == standby::WAITING ? standby::PROMOTED : standby::FORCING)) {
  ASSERT(session.state().phase() == standby::WAITING || session.state().phase() == standby::FORCE_WAITING);
  if (session.state().skips_wait()) {
    finish({});
    return;
  }
  const std::vector<io::Address>& named = session.context.config.standby.source;
  ASSERT(!named.empty());
  for (const io::Address& address : named) probe(address, EndpointProbe::Origin::named);
  for (const io::Address& address : addresses_of_urls(session.state().report().source_urls())) {
    if (std::find(named.begin(), named.end(), address) != named.end()) continue;
    probe(address, is_own(address) ? EndpointProbe::Origin::shared : EndpointProbe::Origin::advertised);
  }
}

bool SilenceCheck::is_own(const io::Address& address) const {
  if (!session_.context.config.listen_interim.empty()) return false;  // the client ports stay closed until the promotion
  for (const auto& [id, member] : session_.context.machine.members().all()) {
    for (const std::string& url : member.member_attributes().client_urls()) {
      for (const io::Address& own : addresses_of_urls(url)) {
        if (own.host == address.host && own.port == address.port) return true;
      }
    }
  }
  return false;
}

void SilenceCheck::probe(const io::Address& address, EndpointProbe::Origin origin) {
  probes_.emplace_back(session_, address, origin, [this, url = io::to_url(address)](bool is_alive) {
    if (is_alive) return finish(url);
    if (++silent_count_ == probes_.size()) finish({});
  });
}

void SilenceCheck::finish(const std::string& responding) {
  if (std::exchange(is_finished_, true)) return;
  const Then end = [this] { session_.end({}); };
  if (!responding.empty() && responding == session_.state().report().responding()) return end();
  if (!responding.empty())
    session_.context.world.observer.log(io::Level::info, "standby waits for a member of its source", {{"endpoint", responding}});
  session_.report.set_responding(responding);
  session_.propose(responding.empty() ? promotion_ : standby::Step(), end);
}

}  // namespace etcd
