// sim/etcd/lease/lock_attempt.h: one client that wants a lock: stands in line for it with a key on its lease, holds it for a while, gives it back.
//
//   queueing (its key is put) -> waiting (for the keys that are older) -> holding -> leaving (its key is deleted) -> over
//   asking (the service Lock) -> holding -> leaving -> over
//   asking (Campaign, of the service Election) -> holding (and says who leads, and asks) -> leaving -> over
//
// It is the recipe of etcd's clients (concurrency.Mutex), but for the waiting: it looks again and again instead of watching. Who holds the lock
// does so no longer than it knows its lease to stand, and what it does not know it does not rely on.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/api/election.pb.h"
#include "core/api/kv.pb.h"
#include "io/world.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/lease/lock_oracle.h"
#include "sim/etcd/lease/queue_oracle.h"
#include "sim/node/client/caller.h"

namespace sim::etcd::inline lockstep_internal {

// What an attempt needs of its client.
class LockClient {
 public:
  // Judged like whatever is asked of keys and values.
  virtual void ask_kv(const KvOperation& operation, Caller::Then then) = 0;
  virtual Caller& caller() = 0;
  // A service puts this for it.
  virtual void expect_value(const std::string& value) = 0;
  // Until when it knows the lease to stand; nothing: it has lost it.
  virtual std::optional<base::Instant> good_until(const OperationName& lease) const = 0;
  // The lease is needed no more; `had`: it owned the lock for a while.
  virtual void on_lock_over(const OperationName& lease, bool had) = 0;

 protected:
  ~LockClient() = default;
};

class LockAttempt final {
 public:
  // `line` is one of the kind `lock`, and `lease` its name, too. All references outlive it.
  LockAttempt(const io::World& world, LeaseLine line, const OperationName& lease, const GrantedLease& granted, LockClient& client, LockOracle& oracle,
              QueueOracle& lines);
  void start();
  // The lease was renewed, as it was asked for then.
  void on_renewed(base::Duration asked);
  const OperationName& lease() const { return lease_; }

 private:
  enum class Stage : std::uint8_t { queueing, waiting, asking, holding, leaving, over };

  // A call of a service that waits for other clients.
  struct OpenCall {
    QueueOracle::Question question;
    std::uint32_t member = 0;
    base::Instant sent_at;
  };

  void on_timer();
  OpenCall open_call() { return {lines_.ask(lease_), client_.caller().server(), world_.clock.now()}; }
  void queue();
  void look();
  void look_soon(Stage stage);
  void on_line(const etcdserverpb::RangeResponse& line);
  void ask_service();
  void campaign();
  void proclaim();
  void ask_who_leads();
  void observe();
  base::Duration timeout() const;
  void report_queue_wait(bool has_succeeded);
  void report_observer_wait();
  void resign(Caller::Then then);
  void hold();
  void hold_on();
  void leave();
  void end();
  bool has_lease() const;

  const io::World& world_;
  const LeaseLine line_;
  const OperationName lease_;
  const std::int64_t id_;
  const std::string key_;
  LockClient& client_;
  LockOracle& oracle_;
  QueueOracle& lines_;
  v3electionpb::LeaderKey leader_;  // once it is elected
  std::optional<OpenCall> queueing_;   // Lock or Campaign
  std::optional<OpenCall> observing_;  // Observe
  std::optional<v3electionpb::LeaderResponse> observed_;  // its last response
  Stage stage_ = Stage::queueing;
  base::Instant give_up_at_;
  base::Instant held_until_;
  bool has_held_ = false;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace sim::etcd
