// core/etcd/request/service_context.h: what every service of a member works with.
#pragma once

#include <optional>

#include "core/etcd/config.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/leadership.h"
#include "core/etcd/request/request_timeouts.h"
#include "core/etcd/state/state_machine.h"
#include "core/peer/transport.h"
#include "core/replica/replica.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace etcd {

// Told when a read found the store's files failing: the member must stop.
class ReadFailure {
 public:
  virtual void on_read_failed(const base::Error& error) = 0;

 protected:
  ~ReadFailure() = default;
};

class Callers;
class Quota;

struct ServiceContext {
  const io::World& world;
  const ServerConfig& config;
  replica::Replica& replica;
  StateMachine& machine;
  RequestTimeouts& timeouts;
  Leadership& leadership;
  const peer::Transport* links;  // to the other members; null where there can be none
  ReadFailure& failure;
  io::Loop& loop;
  Callers& callers;
  bool is_learner = false;  // this member has no vote
  bool is_stopping = false;  // what would take long should not begin, or go on
  bool is_stopped = false;   // the replica takes no request any more
  std::uint64_t growing_bytes = 0;  // of commands on their way that add data (log_write.h)
  Quota* quota = nullptr;           // null: there is none, not even a default
  bool is_serving = false;          // the client listeners have been opened
};

// The gates before a request is looked at (behaviour reference §2.1, gate 2), and whether there is a member to
// serve it at all. nullopt: come in. Either way it is counted among the requests of clients.
std::optional<ErrorId> check_gates(const ServiceContext& context, const rpc::UnaryCall& call);
std::optional<ErrorId> check_gates(const ServiceContext& context, const rpc::StreamCall& call);

// What a write becomes that began then and was not applied in time (behaviour reference §1.2, §1.4).
ErrorId write_timeout(const ServiceContext& context, base::Instant began);

// For a read over several turns whose store has been replaced by a raft snapshot's meanwhile: it would have to begin anew, and clients do
// that by themselves when they see this.
inline constexpr ErrorId kStoreReplaced = ErrorId::leader_changed;

// The most that this member builds for one read-only transaction, or for one revision of a watcher with `prev_kv`: a quarter of its memory
// limit, but no less than a write may return.
std::uint64_t read_response_bytes_max(const ServerConfig& config);

// What a refusal by the replica is on the wire.
ErrorId refusal_of(const base::Error& error);

}  // namespace etcd
