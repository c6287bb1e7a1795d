// core/peer/reachability.h: detects pairs of members that can connect in one direction only, and reports them to the operator.
//
// Such a pair still works (reverse_dialer.h), but an address is wrong or a firewall blocks it. If the wrong one of the two restarts alone,
// the other cannot find it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "io/network.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

class Reachability final {
 public:
  Reachability(const io::World& world, base::Duration grace_period) : world_(world), grace_period_(grace_period) {}

  // Sets this member's ID and the addresses that the cluster's configuration has for it.
  void set_self(base::MemberId self, std::vector<io::Address> addresses);
  // Records the state of the connections with `peer`. Call it whenever that may have changed, and periodically.
  void note(base::MemberId peer, bool is_reached, bool reaches_this, const std::vector<io::Address>& addresses);
  void forget(base::MemberId peer);

  // Each message states a problem and its remedy. Transient problems are not listed.
  const std::vector<std::string>& errors() const { return errors_; }

 private:
  enum class Way : std::uint8_t { both_or_none, only_out, only_in };
  struct Peer {
    Way way = Way::both_or_none;
    base::Instant since;
    bool is_reached = false;
    std::vector<io::Address> addresses;
  };
  void check_peers();

  const io::World world_;
  const base::Duration grace_period_;
  base::MemberId self_;
  std::vector<io::Address> own_addresses_;
  std::map<base::MemberId, Peer> peers_;
  std::vector<std::string> errors_;
};

}  // namespace peer
