// core/peer/acceptor.h: the connections that other members made to this one.
//
// Each is a stream of the peers' server. One per member and lane: a newer one replaces the older, whose other end is gone. Another process that
// says it is the same member is turned away as long as the first one speaks: two machines with one data directory would displace each
// other for ever.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/assert.h"
#include "core/base/ids.h"
#include "core/peer/hello.h"
#include "core/peer/incoming.h"
#include "core/peer/options.h"
#include "core/peer/reverse_pool.h"
#include "core/replica/transport.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

class AcceptorOwner {
 public:
  // A member has called, on its first lane, and is let in. Within a call of the server's: the owner makes a note.
  virtual void on_called(base::MemberId from) = 0;
  // A member has called while the acceptor is not open, and is refused. Likewise.
  virtual void on_called_while_closed(const Hello& hello) = 0;

 protected:
  ~AcceptorOwner() = default;
};

class Acceptor final {
 public:
  // Before the server listens. The server and the acceptor may go in any order.
  Acceptor(const io::World& world, const Options& options, rpc::Server& server, AcceptorOwner& owner);
  ~Acceptor();
  Acceptor(const Acceptor&) = delete;
  Acceptor& operator=(const Acceptor&) = delete;

  // Only these are let in. Connections of others end.
  void set_members(std::set<base::MemberId> members);
  // Null: nobody wants to hear. While this is open, of any caller of this cluster.
  void set_hello_listener(HelloListener* listener) { hello_listener_ = listener; }
  // Until then, and after close(), everybody is turned away for the time being.
  void open(const Identity& identity, replica::TransportListener& listener);
  void close();

  // It has dialled this member, and speaks there.
  bool is_called_by(base::MemberId member) const { return find(member) != nullptr; }
  // Likewise, and it makes connections for those that cannot dial it.
  bool is_helped_by(base::MemberId member) const;
  // This member cannot dial that one, and asks it for connections; or it needs no more of them.
  void want_connections(base::MemberId from, bool wants);
  bool wants_connections(base::MemberId from) const { return wanted_from_.count(from) > 0; }
  ReversePool& pool() { return pool_; }

  // For its streams. The first two destroy the stream.
  void end(Incoming& incoming, rpc::StatusCode code, const std::string& why);
  void forget(Incoming& incoming);
  void end_snapshots_before(base::Term term);
  void on_sense(Incoming& incoming);  // something of it could be read
  const io::World& world() const { return world_; }
  const Options& options() const { return options_; }
  replica::TransportListener& listener() const {
    ASSERT(listener_ != nullptr);  // or there would be no streams
    return *listener_;
  }

 private:
  class Door;
  using Key = std::tuple<base::MemberId, Lane, bool>;  // whether it goes over a connection that this member has made

  static Key key_of(const Hello& hello, Lane lane) { return {hello.from, lane, hello.reverse == Reverse::used}; }
  const Incoming* find(base::MemberId member) const;  // the first lane, on a connection that the member has made
  rpc::StreamReceiver* on_call(rpc::StreamCall& call, Lane lane);
  rpc::StreamReceiver* on_reverse(rpc::StreamCall& call);
  std::optional<Hello> let_in(rpc::StreamCall& call);  // nothing: it was turned away
  Incoming* find_rival(const Hello& hello) const;
  void turn_away(rpc::StreamCall& call, base::MemberId from, rpc::StatusCode code, const std::string& why);
  void complain(const rpc::CallContext& call, base::MemberId from, const std::string& why);

  const io::World world_;
  const Options& options_;
  AcceptorOwner& owner_;
  std::shared_ptr<Acceptor*> self_;  // what the doors hold: null once this is gone
  Identity identity_;
  replica::TransportListener* listener_ = nullptr;  // null: not open
  HelloListener* hello_listener_ = nullptr;
  std::set<base::MemberId> members_;
  std::map<Key, std::unique_ptr<Incoming>> incoming_;
  std::map<base::MemberId, std::string> complaints_;  // the last one in the log about each caller
  std::map<base::MemberId, std::uint64_t> rivals_;    // the last second process that said it was this member
  std::set<base::MemberId> wanted_from_;              // who is asked for connections
  ReversePool pool_;
};

}  // namespace peer
