// core/service/local/client_pool.h: makes any number of calls at once to the member in this process, each with a service::Client.
//
// A session serves one caller, and one write at a time. So each write takes an idle client of its caller, or gets a new one.
//
//   busy -> idle -> busy        A client keeps its session between calls.
//           idle -> closing     There are too many idle clients, and this one is the oldest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "core/base/intrusive_list.h"
#include "core/service/client/client.h"

namespace service::inline lockstep_internal {

class ClientPool {
 public:
  enum class Kind : std::uint8_t { write, read, stale_read, once };  // each has its function in service::Client
  struct Request {
    Kind kind = Kind::write;
    std::string path;
    std::string bytes;
    std::optional<base::Instant> deadline = {};
    ClientMetadata metadata = {};  // with kLocalCallerHeader, if the call has a caller
  };
  struct Options {
    bool has_authenticator = false;  // then the credentials decide who the caller is
    std::size_t idle_clients_max = 4096;
  };
  using Ticket = std::uint64_t;  // never 0

  // `member` outlives the pool. Destroying the pool cancels its calls without their callbacks, and leaves the sessions to expire.
  ClientPool(const io::World& world, Connector& member, Options options) : world_(world), member_(member), options_(options) {}

  // Works like the calls of service::Client. `done` must not destroy the pool.
  Ticket call(Request request, Client::Callback done);
  // Calls the callback now, with this status. No effect if the call has ended.
  void cancel(Ticket ticket, const rpc::Status& status);
  void cancel_all(const rpc::Status& status);
  bool has_calls() const { return !busy_.empty(); }

 private:
  struct Slot;
  using IdleSlots = std::multimap<std::string, Slot*>;
  struct Slot : base::ListNode<Slot> {
    Slot(const io::World& world, Connector& member) : client(world, member) {}
    Client client;
    std::string key;  // equal for the calls that may share its session
    Client::Callback done;
    std::list<Slot>::iterator position;
    IdleSlots::iterator idle_position;
  };

  std::string key_of(const Request& request) const;
  Slot& take_slot(std::string key);
  void finish(Ticket ticket, rpc::Status status, std::string response);
  void close_oldest();

  const io::World world_;
  Connector& member_;
  const Options options_;
  std::list<Slot> slots_;
  std::map<Ticket, Slot*> busy_;
  IdleSlots idle_;                         // by key
  base::IntrusiveList<Slot> idle_by_age_;  // the same slots
  Ticket last_ticket_ = 0;
};

}  // namespace service
