// core/peer/member.h: one member of a group, wired: its replica, the server that the other members call, and the transport between them.
//
//   idle -> checking (bootstrap.h) -> booting -> running -> handing over -> closing -> closed
//                                           \-> stopped (by itself) ---------/
//
// What every tenant needs between its state machine and its clients. A tenant brings the state machine, hears through
// replica::ReplicaListener when requests are taken, and asks replica() for everything else.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "core/peer/bootstrap.h"
#include "core/peer/transport.h"
#include "core/replica/replica.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

class Member final : private replica::ReplicaListener, private io::Completion {
 public:
  // All references outlive the member.
  Member(const io::World& world, replica::StateMachine& machine, replica::ReplicaListener& listener, Options options = {});
  // Requires: start() was never called, leave() has completed, or the member crashed (its I/O is dead).
  ~Member();
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  // What the others call, on addresses at which the tenant lets it listen, and with handlers of its own if it wants. Requires:
  // start() was not called. Without this a group has one member.
  rpc::Server& server();

  // Opens the files; the listener's on_started() or on_stopped() follows. Once.
  // Without a WAL it first asks the members of `bootstrap` whether it has run before, and waits for a majority (bootstrap_check.h).
  // If none are given it asks none, and nothing protects the cluster from a member that lost its data.
  void start(replica::Options options, BootstrapOptions bootstrap = {});

  // The check of start(), at which an operator may found the cluster.
  Bootstrap& bootstrap() { return bootstrap_; }

  // Where members are reached; this one may be among them, and then tells the others where it is. In the listener's on_started(), unless the tenant gives up there, and
  // again when that changes (on_configuration() tells). If `hastens_election`, a member that reaches the others does not wait out its first election timeout.
  void join(const std::map<base::MemberId, std::vector<io::Address>>& members, bool hastens_election);

  // Where those who call this member say that they are; null: nobody wants to hear. Of no effect without server().
  void set_hello_listener(HelloListener* listener);

  // Requires: start() was called.
  replica::Replica& replica();
  // Whether this member has ever been connected to that one. Requires: the replica has started.
  bool has_seen(base::MemberId member) const { return bootstrap_.has_seen(member); }
  const Transport* transport() const { return transport_.get(); }  // null without server()

  // The world in which this member also reaches those that it cannot dial, at their addresses, once it has joined: for whatever a tenant
  // asks other members. Lives as long as the member.
  const io::World& world() const { return network_.world(); }

  // As replica::Replica::check_invariants().
  void check_invariants() const {
    if (replica_ != nullptr) replica_->check_invariants();
  }

  // Nothing leaves and nothing arrives any more: for who cannot go on. Not within a call of the listener or of a handler.
  void fall_silent();

  // The orderly end, at any stage, once; not within a call of the listener or of a handler. Who leads hands over first, so that the
  // others need not find out by an election timeout. `done` is told on a later turn; then destroy the member. Of what
  // happens from here on the listener hears on_leader() at most.
  void leave(io::Completion& done);

 private:
  enum class Stage : std::uint8_t { idle, checking, booting, running, stopped, handing_over, closing };

  void on_started() override;
  void on_leader(base::MemberId leader) override;
  void on_configuration() override;
  void on_stopped(const base::Error& why) override;
  void on_timer();                     // running: the first election; handing over: it is over
  void on_end_of_turn();               // left without ever having started
  void complete(base::Status status) override;  // checked, or closed

  void on_checked(const base::Status& status);
  void set_group(const std::map<base::MemberId, std::vector<io::Address>>& members);
  void look_for_others();
  void hand_over();  // begins with it, or goes on
  void close();

  const io::World world_;
  Network network_;
  replica::StateMachine& machine_;
  replica::ReplicaListener& listener_;
  const Options options_;
  Stage stage_ = Stage::idle;
  io::Completion* done_ = nullptr;  // of leave()
  base::Status closed_;             // what `done_` gets
  Bootstrap bootstrap_{world_};
  std::unique_ptr<Transport> transport_;
  std::unique_ptr<rpc::Server> server_;
  std::unique_ptr<replica::Replica> replica_;
  std::uint32_t election_ticks_ = 0;
  base::Duration tick_interval_{};
  base::Duration election_timeout_{};
  std::size_t enough_others_ = 0;  // to win an election, unless the group is large
  base::Instant looks_until_;

  // Handing over.
  std::set<base::MemberId> asked_;  // to lead, by this member
  base::Instant next_asked_at_;     // if the last one has not taken over by then
  base::Instant hands_over_until_;
  bool is_handed_over_ = false;     // another member leads, or this one cannot
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace peer
