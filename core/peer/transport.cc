#include "core/peer/transport.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "core/base/assert.h"

namespace peer::inline lockstep_internal {

namespace {

// Of one to whom no address leads: for logs, and HTTP/2 wants a name.
io::Address address_in_name(base::MemberId id) { return {"member-" + base::to_text(id), 0}; }

}  // namespace

Transport::Transport(const io::World& world, Options options, rpc::Server& server, Network* network)
    : world_(world),
      options_(options),
      network_(network),
      process_(world.random.draw("peer-process", {}) | 1U),
      acceptor_(world, options_, server, *this),
      reachability_(world, options_.one_way_patience) {
  if (network_ != nullptr) network_->set_alternate_route(this);
  ASSERT(options_.keep_alive_interval < options_.silence_timeout);
  ASSERT(options_.receipt_interval < options_.silence_timeout);
}

Transport::~Transport() {
  stop();
  if (network_ != nullptr) network_->set_alternate_route(nullptr);
}

void Transport::set_group(const Identity& identity, const std::map<base::MemberId, std::vector<io::Address>>& members) {
  ASSERT(identity.self != base::MemberId::none);
  ASSERT(identity_.self == base::MemberId::none || (identity.self == identity_.self && identity.cluster == identity_.cluster));
  identity_ = identity;
  members_ = members;
  const auto self = members_.find(identity.self);
  own_addresses_ = self == members_.end() ? std::vector<io::Address>() : self->second;
  members_.erase(identity.self);
  std::set<base::MemberId> ids;
  for (const auto& [id, addresses] : members_) ids.insert(id);
  acceptor_.set_members(ids);
  reachability_.set_self(identity.self, own_addresses_);
  if (listener_ == nullptr) return;
  for (auto peer = peers_.begin(); peer != peers_.end();) {
    if (ids.count(peer->first) > 0) {
      ++peer;
      continue;
    }
    const base::MemberId gone = peer->first;
    if (peer->second.snapshot != nullptr) {
      on_sender_over(gone, base::fail(base::Code::unavailable, "the member is no longer in the cluster"));
    }
    lost_.erase(std::remove(lost_.begin(), lost_.end(), gone), lost_.end());
    peer = peers_.erase(peer);
    world_.observer.on_event(io::Forwarding{io::Forwarding::Step::broken, gone, {}});
    acceptor_.pool().drop(gone);
    reachability_.forget(gone);
  }
  for (const auto& [id, addresses] : members_) dial(id, addresses);
}

void Transport::start(replica::TransportListener& listener) {
  ASSERT(listener_ == nullptr);
  ASSERT(identity_.self != base::MemberId::none);  // set_group() comes first
  listener_ = &listener;
  acceptor_.open(identity_, listener);
  for (const auto& [id, addresses] : members_) dial(id, addresses);
}

void Transport::stop() {
  listener_ = nullptr;
  acceptor_.close();
  peers_.clear();
  overs_.clear();
  lost_.clear();
  called_.clear();
  changed_.clear();
  hook_.cancel();
  is_next_turn_asked_ = false;
}

void Transport::dial(base::MemberId id, const std::vector<io::Address>& addresses) {
  Peer& peer = peers_[id];
  if (peer.control.dialled != nullptr) {
    for (Outgoing* const connection : {peer.control.dialled.get(), peer.appends.dialled.get()}) {
      connection->set_own_addresses(own_addresses_);
      connection->set_addresses(addresses);
    }
    return;
  }
  const Hello hello = hello_to(id);
  OutgoingOwner& owner = *this;
  peer.control.dialled = std::make_unique<Outgoing>(world_, options_, hello, Lane::control, addresses, owner);
  peer.appends.dialled = std::make_unique<Outgoing>(world_, options_, hello, Lane::appends, addresses, owner);
  peer.reverse_network = std::make_unique<ReverseNetwork>(acceptor_.pool(), id);
}

Hello Transport::hello_to(base::MemberId id) const {
  const Reverse reverse = network_ == nullptr ? Reverse::unknown : Reverse::offered;
  return {kProtocolVersion, identity_.cluster, identity_.self, id, own_addresses_, process_, reverse};
}

void Transport::send(base::MemberId to, raft::Message message) {
  const auto found = peers_.find(to);
  if (found == peers_.end()) return;
  const Lane lane = lane_of(message);
  ASSERT(lane != Lane::snapshots);
  if (const auto* const reply = std::get_if<raft::AppendReply>(&message)) {
    world_.observer.on_event(io::AppendAnswered{to, reply->term, reply->index, reply->is_accepted});
  }
  if (const auto* const proposal = std::get_if<raft::ForwardedProposal>(&message)) {
    world_.observer.on_event(io::Forwarding{io::Forwarding::Step::sent, to, replica::first_command(*proposal)});
  }
  (lane == Lane::control ? found->second.control : found->second.appends).speaker().send(message);
}

bool Transport::can_forward(base::MemberId to) const {
  const Outgoing* const appends = find(to, Lane::appends);
  return appends != nullptr && appends->open_since();
}

std::optional<bool> Transport::has_seen(base::MemberId peer) const {
  return sightings_ != nullptr ? std::optional(sightings_->has_seen(peer)) : std::nullopt;
}

void Transport::on_called_while_closed(const Hello& hello) {
  if (sightings_ != nullptr) sightings_->on_called_before_start(hello);
}

// --- snapshots ----------------------------------------------------------------------------------------

bool Transport::is_snapshot_on_its_way(base::MemberId to) const {
  const auto found = peers_.find(to);
  if (found != peers_.end() && found->second.snapshot != nullptr) return true;
  return std::any_of(overs_.begin(), overs_.end(), [&](const Over& over) { return over.peer == to; });
}

void Transport::send_snapshot(base::MemberId to, const raft::Snapshot& snapshot, std::unique_ptr<replica::SnapshotSource> source) {
  if (listener_ == nullptr) return;
  ASSERT(!is_snapshot_on_its_way(to));
  const auto found = peers_.find(to);
  const bool is_reversed = found != peers_.end() && &found->second.control.speaker() == found->second.control.reversed.get();
  std::vector<io::Address> addresses;
  if (found != peers_.end()) addresses = is_reversed ? std::vector{address_in_name(to)} : members_.at(to);
  if (addresses.empty()) {
    source.reset();
    return on_sender_over(to, base::fail(base::Code::unavailable, "the member has no known peer address"));
  }
  Hello hello = hello_to(to);
  if (is_reversed) hello.reverse = Reverse::used;
  const io::World world = is_reversed ? with_network(world_, *found->second.reverse_network) : world_;
  found->second.snapshot = std::make_unique<SnapshotSender>(world, options_, hello, std::move(addresses), snapshot, std::move(source), io::call_to<&Transport::on_sender_over>(this));
}

void Transport::cancel_snapshot(base::MemberId to) {
  if (const auto found = peers_.find(to); found != peers_.end()) found->second.snapshot.reset();
  overs_.erase(std::remove_if(overs_.begin(), overs_.end(), [&](const Over& over) { return over.peer == to; }), overs_.end());
}

void Transport::on_sender_over(base::MemberId peer, base::Status status) {
  if (const auto found = peers_.find(peer); found != peers_.end()) found->second.snapshot.reset();
  overs_.push_back({peer, std::move(status)});
  ask_next_turn();
}

// --- members that cannot be dialled ---------------------------------------------------------------------

void Transport::on_changed(base::MemberId peer) {
  changed_.insert(peer);
  ask_next_turn();
}

void Transport::on_called(base::MemberId from) {
  called_.insert(from);
  ask_next_turn();
}

// The other side's wish, as long as this member reaches it.
void Transport::on_receipt(base::MemberId id, const io::Address& at, bool wants_connections) {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  note_reachability(id, peer);
  if (network_ == nullptr || !peer.control.dialled->open_since()) return;
  if (!wants_connections) {
    if (peer.reverse_dialer != nullptr) peer.reverse_dialer->take_back();
    return;
  }
  if (peer.reverse_dialer == nullptr) peer.reverse_dialer = std::make_unique<ReverseDialer>(world_, options_, hello_to(id), network_->listening());
  peer.reverse_dialer->make(at);
}

void Transport::note_reachability(base::MemberId id, const Peer& peer) {
  reachability_.note(id, peer.control.dialled->open_since().has_value(), acceptor_.is_called_by(id), members_.at(id));
}

void Transport::look(base::MemberId id) {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  note_reachability(id, peer);
  const Way& control = peer.control;
  const bool is_connected = control.speaker().open_since() || peer.appends.speaker().open_since() || acceptor_.is_called_by(id);
  if (is_connected && sightings_ != nullptr) sightings_->on_seen(id);
  if (!control.dialled->open_since() && peer.reverse_dialer != nullptr) peer.reverse_dialer->take_back();  // it may not know of them any more
  const bool is_helped = acceptor_.is_helped_by(id);
  const bool needs_help = !control.dialled->open_since() && (control.dialled->is_failing() || control.reversed != nullptr);
  acceptor_.want_connections(id, needs_help && is_helped);
  look_at_way(id, peer, Lane::control, needs_help, is_helped);
  look_at_way(id, peer, Lane::appends, needs_help, is_helped);
}

void Transport::look_at_way(base::MemberId id, Peer& peer, Lane lane, bool needs_help, bool is_helped) {
  Way& way = lane == Lane::control ? peer.control : peer.appends;
  const bool is_dialled = way.dialled->open_since().has_value();
  if (way.reversed == nullptr) {
    if (!needs_help || !is_helped || is_dialled) return;
    Hello hello = hello_to(id);
    hello.reverse = Reverse::used;
    OutgoingOwner& owner = *this;
    way.reversed = std::make_unique<Outgoing>(with_network(world_, *peer.reverse_network), options_, hello, lane, std::vector{address_in_name(id)}, owner);
  } else if (is_dialled || (!is_helped && !way.reversed->open_since())) {
    if (way.reversed->await_receipts()) return;  // it may carry proposals, which nothing would send again
    way.reversed.reset();
    on_lost(id);  // what was on its way there
  }
}

// For whatever else this member has to say to the other one.
std::unique_ptr<io::Stream> Transport::connect_around(const io::Address& address, io::StreamHandler& handler) {
  for (const auto& [id, peer] : peers_) {
    const std::vector<io::Address>& addresses = members_.at(id);
    const bool is_there = std::find(addresses.begin(), addresses.end(), address) != addresses.end();
    if (is_there && &peer.control.speaker() == peer.control.reversed.get()) return acceptor_.pool().connect(id, handler);
  }
  return nullptr;
}

// --- what the listener hears --------------------------------------------------------------------------

void Transport::on_lost(base::MemberId peer) {
  if (std::find(lost_.begin(), lost_.end(), peer) != lost_.end()) return;
  lost_.push_back(peer);
  ask_next_turn();
}

void Transport::ask_next_turn() {
  if (is_next_turn_asked_) return;
  is_next_turn_asked_ = true;
  world_.loop.on_next_turn(hook_);
}

void Transport::on_end_of_turn() {
  is_next_turn_asked_ = false;
  for (const base::MemberId id : std::exchange(called_, {})) {
    const auto found = peers_.find(id);
    if (found == peers_.end()) continue;
    found->second.control.dialled->hurry();
    found->second.appends.dialled->hurry();
    changed_.insert(id);
  }
  for (const base::MemberId id : std::exchange(changed_, {})) look(id);
  if (overs_.size() + lost_.size() > 1) ask_next_turn();
  // The listener comes last: that may be the end of this.
  if (!overs_.empty()) {
    Over over = std::move(overs_.front());
    overs_.pop_front();
    return listener_->on_snapshot_over(over.peer, std::move(over.status));
  }
  if (lost_.empty()) return;  // it has left the group, or was cancelled meanwhile
  const base::MemberId peer = lost_.front();
  lost_.pop_front();
  listener_->on_unreachable(peer);
}

// --- how it stands --------------------------------------------------------------------------------------

const Outgoing* Transport::find(base::MemberId peer, Lane lane) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || lane == Lane::snapshots) return nullptr;
  return &(lane == Lane::control ? found->second.control : found->second.appends).speaker();
}

std::optional<base::Instant> Transport::active_since(base::MemberId peer) const {
  const Outgoing* const control = find(peer, Lane::control);
  return control == nullptr ? std::nullopt : control->open_since();
}

std::size_t Transport::active_peer_count() const {
  std::size_t count = 0;
  for (const auto& [id, peer] : peers_) count += peer.control.speaker().open_since() ? 1 : 0;
  return count;
}

std::size_t Transport::unsent_bytes(base::MemberId peer, Lane lane) const {
  if (lane == Lane::snapshots) {
    const auto found = peers_.find(peer);
    return found == peers_.end() || found->second.snapshot == nullptr ? 0 : found->second.snapshot->unsent_bytes();
  }
  const Outgoing* const outgoing = find(peer, lane);
  return outgoing == nullptr ? 0 : outgoing->unsent_bytes();
}

}  // namespace peer
