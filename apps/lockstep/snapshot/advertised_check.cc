#include "apps/lockstep/snapshot/advertised_check.h"

#include <string>

#include "apps/lib/hosting/settings/dns/host_names.h"
#include "core/base/text.h"
#include "core/node/cluster/url_addresses.h"
#include "io/real/world.h"

namespace lockstep {

namespace {

class NameSearch final {
 public:
  explicit NameSearch(const etcd::ServerConfig& config)
      : own_(node::own_peer_urls(config)), advertised_(config.initial_advertise_peer_urls) {}

  bool are_same() const { return addresses_.are_same(own_, advertised_); }
  void run() {
    const io::real::DataDirectory nowhere = io::real::DataDirectory::none();
    io::real::RealWorld world(nowhere, {});
    {
      hosting::SystemHostNames names(world.loop());
      node::AddressSearch search(world.world(), names, addresses_, io::call_to<&NameSearch::on_addresses_learnt>(this));
      node::PeerUrls urls = own_;
      urls.insert(urls.end(), advertised_.begin(), advertised_.end());
      search.start(urls);
      while (!is_over_ && !are_same()) world.run_turn(base::Duration(-1));
    }
    world.abandon();
  }

 private:
  void on_addresses_learnt(bool is_over) { is_over_ = is_over; }

  const node::PeerUrls& own_;
  const node::PeerUrls& advertised_;
  node::UrlAddresses addresses_;
  bool is_over_ = false;
};

}  // namespace

base::Status check_advertised_urls(const etcd::ServerConfig& config) {
  NameSearch search(config);
  if (!search.are_same() && node::own_peer_urls(config).size() == config.initial_advertise_peer_urls.size()) search.run();
  if (search.are_same()) return {};
  return base::fail(base::Code::invalid, "--initial-cluster has different URLs for \"" + config.name + "\" (" +
                                             base::joined(node::own_peer_urls(config), ",") + ") than --initial-advertise-peer-urls (" +
                                             base::joined(config.initial_advertise_peer_urls, ",") + ")");
}

}  // namespace lockstep
