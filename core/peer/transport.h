// core/peer/transport.h: how the members of one group reach each other: replica::Transport over gRPC.
//
// To each other member this one makes connections of its own, one per lane (hello.h), and only speaks on them; on those that others
// made it only listens. Two of them stand as long as the member belongs to the group, that of a snapshot as long as it takes. Nobody
// waits for a slow peer: what is unsent is bounded, and beyond that it is dropped. Who is silent for too long counts as gone and is
// dialled again.
//
// While dialing a member fails that has dialled this one, it makes connections for this member (reverse_dialer.h), and is spoken to on
// those: on one that was dialled or on one of these, never on both, so nothing comes twice. Dialing goes on meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/peer/acceptor.h"
#include "core/peer/hello.h"
#include "core/peer/network.h"
#include "core/peer/options.h"
#include "core/peer/outgoing.h"
#include "core/peer/reachability.h"
#include "core/peer/reverse_dialer.h"
#include "core/peer/reverse_pool.h"
#include "core/peer/snapshot_sender.h"
#include "core/replica/transport.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

// The transport's part in the bootstrap check (bootstrap_check.h).
class PeerSightings {
 public:
  virtual void on_seen(base::MemberId peer) = 0;  // a connection to or from it is open
  virtual bool has_seen(base::MemberId peer) const = 0;
  virtual void on_called_before_start(const Hello& hello) = 0;  // within a call of the server's

 protected:
  ~PeerSightings() = default;
};

class Transport final : public replica::Transport, private OutgoingOwner, private AcceptorOwner, private AlternateRoute {
 public:
  // `server` is the one that the other members call (server_options()), before it listens. It may outlive the transport and then turns
  // everybody away, or go first. The transport may be destroyed at any time, also from within a call of its listener.
  // `network`, which outlives it, is the one on which the server listens. Without it this member makes no connections for those who cannot
  // dial it.
  Transport(const io::World& world, Options options, rpc::Server& server, Network* network = nullptr);
  ~Transport();
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  // Who belongs to the group, and at which addresses they are to be dialled. This member may be among them: it tells whom it dials where it
  // is. Before start(), and again when that changes: connections to and from members that stay live on. Requires: the identity stays the
  // same.
  void set_group(const Identity& identity, const std::map<base::MemberId, std::vector<io::Address>>& members);

  // What callers say of themselves; null: nobody wants to hear.
  void set_hello_listener(HelloListener* listener) { acceptor_.set_hello_listener(listener); }
  // Before start(); `sightings` outlives the transport.
  void set_sightings(PeerSightings& sightings) { sightings_ = &sightings; }

  // Requires: set_group() was called.
  void start(replica::TransportListener& listener) override;
  void send(base::MemberId to, raft::Message message) override;
  bool can_forward(base::MemberId to) const override;
  void send_snapshot(base::MemberId to, const raft::Snapshot& snapshot, std::unique_ptr<replica::SnapshotSource> source) override;
  void cancel_snapshot(base::MemberId to) override;
  // Everybody's streams end as well, which a server that drains waits for.
  void stop() override;

  // Members that reach each other one way only, with what to do, in words for whoever runs them; of those that this one speaks to. Empty:
  // none for longer than a moment.
  const std::vector<std::string>& reachability_errors() const { return reachability_.errors(); }
  // Since when this peer answers: it has let the control connection in, which still stands.
  std::optional<base::Instant> active_since(base::MemberId peer) const;
  std::size_t active_peer_count() const;
  // What waits here for this peer's connection.
  std::size_t unsent_bytes(base::MemberId peer, Lane lane) const;

 private:
  // Of one lane.
  struct Way {
    std::unique_ptr<Outgoing> dialled;
    std::unique_ptr<Outgoing> reversed;  // over a connection that the other member has made; null: there is no need of it
    Outgoing& speaker() const { return reversed == nullptr || dialled->open_since() ? *dialled : *reversed; }
  };
  struct Peer {
    std::unique_ptr<ReverseNetwork> reverse_network;
    Way control;
    Way appends;
    std::unique_ptr<SnapshotSender> snapshot;       // null: none is on its way there
    std::unique_ptr<ReverseDialer> reverse_dialer;  // null: it has never asked for connections
  };
  struct Over {
    base::MemberId peer;
    base::Status status;
  };

  void on_lost(base::MemberId peer) override;
  void on_changed(base::MemberId peer) override;
  void on_receipt(base::MemberId peer, const io::Address& at, bool wants_connections) override;
  std::optional<bool> has_seen(base::MemberId peer) const override;
  void on_called(base::MemberId from) override;
  void on_called_while_closed(const Hello& hello) override;
  std::unique_ptr<io::Stream> connect_around(const io::Address& address, io::StreamHandler& handler) override;
  void on_sender_over(base::MemberId peer, base::Status status);
  void on_end_of_turn();
  void ask_next_turn();
  bool is_snapshot_on_its_way(base::MemberId to) const;
  void dial(base::MemberId id, const std::vector<io::Address>& addresses);
  void look(base::MemberId id);
  void look_at_way(base::MemberId id, Peer& peer, Lane lane, bool needs_help, bool is_helped);
  void note_reachability(base::MemberId id, const Peer& peer);
  Hello hello_to(base::MemberId id) const;
  const Outgoing* find(base::MemberId peer, Lane lane) const;

  const io::World world_;
  const Options options_;
  Network* const network_;
  const std::uint64_t process_;
  Acceptor acceptor_;
  Reachability reachability_;
  PeerSightings* sightings_ = nullptr;
  Identity identity_;
  std::vector<io::Address> own_addresses_;
  std::map<base::MemberId, std::vector<io::Address>> members_;  // the others
  std::map<base::MemberId, Peer> peers_;                        // the same, while started
  replica::TransportListener* listener_ = nullptr;              // null: not started, or stopped
  // What the listener has not heard yet; it hears one thing in a turn.
  std::deque<Over> overs_;           // each peer once, and only if nothing is on its way there
  std::deque<base::MemberId> lost_;  // each once
  // What this looks at first.
  std::set<base::MemberId> called_;
  std::set<base::MemberId> changed_;
  bool is_next_turn_asked_ = false;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace peer
