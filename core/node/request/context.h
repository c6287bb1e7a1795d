// core/node/request/context.h: what every service of a member works with.
#pragma once

#include <functional>
#include <optional>

#include "core/node/config.h"
#include "core/node/errors.h"
#include "core/node/request/authenticator.h"
#include "core/node/request/leadership.h"
#include "core/node/request/request_timeouts.h"
#include "core/node/state/machine.h"
#include "core/peer/transport.h"
#include "core/replica/replica.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

// Notified when a read found the store's files failing: the member must stop.
class ReadFailure {
 public:
  virtual void on_read_failed(const base::Error& error) = 0;

 protected:
  ~ReadFailure() = default;
};

class Quota;
class RunningApplication;

// The parts of a member that exist before its application runs.
struct MemberParts {
  const io::World& world;
  const Config& config;
  const Tuning& tuning;
  replica::Replica& replica;
  Machine& machine;
  RequestTimeouts& timeouts;
  Leadership& leadership;
  const peer::Transport* links;  // to the other members; null where there can be none
  ReadFailure& failure;
  io::Loop& loop;

  // By this member's state, the cluster has not reached the floor (level.h).
  bool is_below_floor() const { return machine.members().level() < config.lowest_served_level; }
  // It has served before, with an earlier release. It refuses clients and background work until its level has risen to the floor.
  bool is_in_old_cluster() const { return is_below_floor() && machine.members().is_founded(); }
};

struct Context : MemberParts {
  Authenticator& callers;
  RunningApplication* application = nullptr;  // null only in tests
  bool is_learner = false;                    // this member has no vote
  bool is_stopping = false;                   // what would take long should not begin, or go on
  bool is_stopped = false;                    // the replica takes no request any more
  std::uint64_t growing_bytes = 0;            // the size of the commands in flight that add data (log_write.h)
  std::uint64_t held_bytes = 0;               // the size of the calls that wait for a login to be applied (held_call.h)
  Quota* quota = nullptr;                     // null: there is none, not even a default
  bool is_serving = false;                    // the client listeners have been opened
  Repairs* repairs = nullptr;                 // null only in tests
  bool is_finalized = false;                  // an operator has let the cluster rise to this process's build
  bool are_states_equal = false;              // this leader's last comparison has reached all members, and found no difference
  // Lineage::is_restored() and Lineage::is_resuming().
  std::function<bool()> is_restored = [] { return false; };
  std::function<bool()> is_resuming = [] { return false; };

  bool awaits_finalization() const { return config.finalizes_manually && !is_finalized; }
};

// The gates before a request is looked at (behaviour reference §2.1, gate 2), and whether there is a member to
// serve it at all. nullopt: come in. Either way it is counted among the requests of clients.
// An old cluster admits only the calls with which an operator raises it to the floor.
std::optional<ErrorId> check_gates(const Context& context, const rpc::UnaryCall& call, bool is_for_old_clusters = false);
std::optional<ErrorId> check_gates(const Context& context, const rpc::StreamCall& call);

// What a write becomes that began then and was not applied in time (behaviour reference §1.2, §1.4).
ErrorId write_timeout(const Context& context, base::Instant began);

// What a refusal by the replica is on the wire.
ErrorId refusal_of(const base::Error& error);

}  // namespace node
