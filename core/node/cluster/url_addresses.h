// core/node/cluster/url_addresses.h: compares lists of URLs by the addresses that they resolve to (behaviour reference §7.2).
//
// Operators write a host name in one flag, its IP address in another, and perhaps a third form in `member add`. Two lists match if their
// texts are equal, or else if their hosts have an address in common. `localhost` never matches a host that needs a lookup, because every
// machine has its own.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/node/cluster/host_names.h"
#include "io/callback.h"
#include "io/clock.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

using PeerUrls = std::vector<std::string>;

// The addresses resolved so far.
class UrlAddresses {
 public:
  void learn(const std::string& host, std::vector<std::string> addresses) { addresses_[host] = std::move(addresses); }
  // The order of the URLs does not matter.
  bool are_same(const PeerUrls& left, const PeerUrls& right) const;

 private:
  bool is_same(const std::string& left, const std::string& right) const;
  bool have_common_address(const std::string& left, const std::string& right) const;

  std::map<std::string, std::vector<std::string>> addresses_;  // by host
};

// Another host was resolved, or the search has ended (`is_over`). Called on a separate turn; may destroy the search.
using OnAddressesLearnt = io::CallbackOf<void(bool is_over)>;

// Resolves the hosts of URLs. It retries a failed lookup every second for 30 s, because the DNS names of new members often appear after the
// members have started.
//   idle -> searching -> over
class AddressSearch final {
 public:
  // All references outlive it.
  AddressSearch(const io::World& world, HostNames& names, UrlAddresses& addresses, OnAddressesLearnt on_learnt);
  AddressSearch(const AddressSearch&) = delete;
  AddressSearch& operator=(const AddressSearch&) = delete;
  ~AddressSearch();

  // Call it only once.
  void start(const PeerUrls& urls);

 private:
  struct Question final : ResolvedHost {
    Question(AddressSearch& of, std::string name) : search(of), host(std::move(name)) {}
    void on_addresses(std::vector<std::string> addresses) override { search.on_answer(*this, std::move(addresses)); }

    AddressSearch& search;
    const std::string host;
    bool is_asked = false;
  };

  void on_timer();
  void on_answer(Question& question, std::vector<std::string> addresses);
  void start_lookups();
  void drop_all();

  const io::World& world_;
  HostNames& names_;
  UrlAddresses& addresses_;
  const OnAddressesLearnt on_learnt_;
  std::vector<std::unique_ptr<Question>> questions_;  // not resolved yet
  base::Instant deadline_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
