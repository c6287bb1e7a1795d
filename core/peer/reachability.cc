#include "core/peer/reachability.h"

#include <algorithm>
#include <utility>

#include "io/address.h"

namespace peer::inline lockstep_internal {

namespace {

std::string urls_of(const std::vector<io::Address>& addresses) {
  std::string text;
  for (const io::Address& address : addresses) text += (text.empty() ? "" : ", ") + io::to_url(address);
  return text.empty() ? "(no usable URL)" : text;
}

// To its peers, a member that hangs can look like one behind a firewall.
std::string firewall_advice(base::MemberId member) {
  return "; if no member hangs, open the firewall, or correct the URL with `lockstep member update " + base::to_text(member) +
         " --peer-urls=URL`";
}

}  // namespace

void Reachability::set_self(base::MemberId self, std::vector<io::Address> addresses) {
  self_ = self;
  own_addresses_ = std::move(addresses);
}

void Reachability::note(base::MemberId peer, bool is_reached, bool reaches_this, const std::vector<io::Address>& addresses) {
  const Way way = is_reached == reaches_this ? Way::both_or_none : is_reached ? Way::only_out : Way::only_in;
  const auto [found, is_new] = peers_.try_emplace(peer);
  Peer& known = found->second;
  if (is_new || known.way != way) known.since = world_.clock.now();
  known.way = way;
  known.is_reached = is_reached;
  known.addresses = addresses;
  check_peers();
}

void Reachability::forget(base::MemberId peer) {
  if (peers_.erase(peer) > 0) check_peers();
}

void Reachability::check_peers() {
  const base::Instant now = world_.clock.now();
  const auto lasts = [&](const Peer& peer, Way way) { return peer.way == way && now - peer.since >= grace_period_; };
  // True if no peer that this member can reach can connect back.
  const auto is_unseen = [](const auto& one) { return !one.second.is_reached || one.second.way == Way::only_out; };
  const bool is_hidden = std::all_of(peers_.begin(), peers_.end(), is_unseen);
  std::vector<std::string> errors;
  if (is_hidden && std::any_of(peers_.begin(), peers_.end(), [&](const auto& one) { return lasts(one.second, Way::only_out); })) {
    errors.push_back("no peer can connect to this member (" + base::to_text(self_) + ") at its peer URL " + urls_of(own_addresses_) +
                     firewall_advice(self_));
  }
  for (const auto& [id, peer] : peers_) {
    if (lasts(peer, Way::only_in)) {
      errors.push_back("member " + base::to_text(id) + " can connect to this member but is unreachable at its peer URL " +
                       urls_of(peer.addresses) + firewall_advice(id));
    } else if (lasts(peer, Way::only_out) && !is_hidden) {
      errors.push_back("member " + base::to_text(id) + " cannot connect to this member (" + base::to_text(self_) + ") at its peer URL " +
                       urls_of(own_addresses_) + firewall_advice(self_));
    }
  }
  if (errors == errors_) return;
  for (const std::string& error : errors) {
    if (std::find(errors_.begin(), errors_.end(), error) == errors_.end()) world_.observer.log(io::Level::warn, error);
  }
  if (errors.empty()) world_.observer.log(io::Level::info, "all running members can reach each other at their peer URLs");
  errors_ = std::move(errors);
}

}  // namespace peer
