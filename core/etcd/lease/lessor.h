// core/etcd/lease/lessor.h: when leases run out, which their leader alone decides (behaviour reference §5.1, §5.3).
//
//   no primary -> primary (the entry that begins this leader's term was applied: every lease has its full time again) -> no primary
//
// Time is the monotonic clock of this member. A lease that has run out is revoked through the log; until that is applied it stands, and
// cannot be renewed any more.
//
// Who leads may have lost that without knowing: its machine was suspended, or it hears everything late. No clock can tell, for its own may
// have stood still as well. So it renews a lease only when a majority has said that it leads, in a round of questions that began after the
// renewal had come (Raft thesis §6.4, as for reads). What was committed until then is applied first: the end of the lease may be among it.
// And the next leader, whom that majority had not elected yet, gives the lease its full time again.
//
//   renewals of this turn -> one round -> answered; those that come meanwhile wait for the next one, together
//
// There may be millions of leases, and no turn looks at all of them. A promotion queues them bit by bit: none runs out in the first seconds, and
// whoever asks for one that is not queued yet has it queued at once. Many answers take many turns as well.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/intrusive_list.h"
#include "core/base/time.h"
#include "core/etcd/config.h"
#include "core/etcd/errors.h"
#include "core/etcd/lease/expiry_spread.h"
#include "core/etcd/state/state_machine.h"
#include "core/node/pool.h"
#include "core/node/request/request_timeouts.h"
#include "core/replica/replica.h"
#include "io/deferred_free.h"
#include "io/loop.h"
#include "io/world.h"

namespace etcd::inline lockstep_internal {

struct Renewal {
  enum class Kind : std::uint8_t { renewed, not_found, not_primary, forbidden };
  Kind kind = Kind::not_primary;
  std::int64_t ttl = 0;                       // renewed: its full TTL, in seconds
  ErrorId why = ErrorId::permission_denied;  // forbidden
};

// What the lessor notes of whoever waits.
class RenewalTicket {
 public:
  RenewalTicket() = default;

 private:
  friend class Lessor;
  LeaseId lease_ = LeaseId::none;
};

// Embedded in whoever wants a lease renewed; to give up, RenewalWait::unlink().
class RenewalWait : public base::ListNode<RenewalWait>, public RenewalTicket {
 public:
  virtual void on_renewal(const Renewal& renewal) = 0;  // no longer waiting when called
  // Of whoever asks for it, when all has been applied that was committed before: why not.
  virtual Refusal refused_to_renew() { return {}; }

 protected:
  ~RenewalWait() = default;
};

// Hears which leases come and go, within the entry that does it: for whoever looks at all of them over several turns. To leave: unlink().
class LeaseFollower : public base::ListNode<LeaseFollower> {
 public:
  virtual void on_lease_came(LeaseId id) = 0;
  virtual void on_lease_went(LeaseId id, base::Instant due) = 0;  // Lessor::due()
  virtual void on_all_replaced() = 0;                             // by a snapshot's

 protected:
  ~LeaseFollower() = default;
};

class Lessor final : private AppliedLeaseListener, private replica::ReadWait {
 public:
  // All references outlive it. It is the machine's lease listener from here on.
  Lessor(const io::World& world, const ServerConfig& config, replica::Replica& replica, StateMachine& machine, node::RequestTimeouts& timeouts);
  ~Lessor();

  // As replica::ReplicaListener.
  void on_leader(base::MemberId leader);
  // The replica takes no request any more.
  void stop();

  // Whether leases run out here, and are renewed.
  bool is_primary() const { return term_.has_value(); }
  // The wait is told, at the end of this turn at the earliest: a lease that has run out is waited for until it is revoked. False: this member
  // is no primary, and nobody is told.
  [[nodiscard]] bool renew(LeaseId id, RenewalWait& wait);

  // Nothing: this member is no primary, or there is no such lease.
  std::optional<base::Instant> expires_at(LeaseId id);
  // As granted, but not below this member's minimum, which may have risen since.
  std::int64_t ttl(const Lease& lease) const;
  // Only to put leases in an order: about when it runs out, and the same for all where nobody knows.
  base::Instant due(LeaseId id, const Lease& lease) const;
  void follow(LeaseFollower& follower) { followers_.push_back(follower); }

 private:
  using Queue = std::set<std::pair<base::Instant, LeaseId>>;
  using Waits = std::map<LeaseId, base::IntrusiveList<RenewalWait>>;

  struct Timing {
    base::Instant expires_at;
    base::Instant look_at;                       // its place in looks_
    std::optional<base::Instant> checkpoint_at;  // its place in checkpoints_
    std::uint64_t checkpointed_by = 0;           // the newest command that may have written down what remains; 0: undone by a later one
  };

  // A command on its way through the log, for as long as a request may take.
  class Command final : public replica::Proposal, public node::Expiring {
   public:
    enum class Kind : std::uint8_t { revoke, checkpoint, clear };
    explicit Command(Lessor& lessor) : lessor_(lessor) {}
    Kind kind = Kind::revoke;
    LeaseId lease = LeaseId::none;  // of revoke and clear
    std::uint64_t number = 0;       // they take effect in the order in which they were proposed, or not at all

   private:
    void on_applied(std::string /*response*/) override { lessor_.on_command_over(*this, true); }
    void on_refused(const base::Error& /*error*/) override { lessor_.on_command_over(*this, false); }
    void on_expired() override;
    Lessor& lessor_;
  };

  void on_empty_applied(base::EntryId id) override;
  void on_leases_replaced() override;
  void on_standby_changed(base::EntryId id) override { on_empty_applied(id); }
  void on_level_set(base::EntryId id) override;
  void on_lease_granted(LeaseId id, const Lease& lease) override;
  void on_lease_checkpointed(LeaseId id, const Lease& lease) override;
  void on_lease_revoked(LeaseId id) override;
  void on_timer();
  void on_end_of_turn();                          // a round begins
  void on_readable() override;                             // this member leads
  void on_refused(const base::Error& /*error*/) override;  // or does not

  // What may be too much for one turn: answers, and the queue of a promotion.
  void go_on();
  void answer_some();
  void queue_some();

  void promote(base::Term term);
  void demote();
  bool leads() const;
  void want_round();

  std::optional<Renewal> decide(RenewalWait& wait);
  void tell(Waits& waits, LeaseId id, const Renewal& renewal);

  base::Duration remaining(const Lease& lease) const;
  Timing& timing_of(LeaseId id, const Lease& lease);
  void set_expiry(LeaseId id, const Lease& lease, base::Instant at);
  void look_again(LeaseId id, Timing& timing, base::Instant at);
  void set_checkpoint(LeaseId id, const Lease& lease, Timing& timing);
  void find_expired();
  void revoke_expired();
  bool is_checkpoint_due() const;
  void checkpoint_due();
  bool propose(Command::Kind kind, LeaseId id, std::string_view command);
  void on_command_over(Command& command, bool is_applied);
  void on_cleared(LeaseId id, std::uint64_t number);
  void check_invariants() const;

  const io::World& world_;
  const ServerConfig& config_;
  replica::Replica& replica_;
  StateMachine& machine_;
  node::RequestTimeouts& timeouts_;
  const Limits& limits_;
  const std::int64_t ttl_min_;
  bool is_stopped_ = false;

  std::optional<base::Term> term_;  // primary: the term that this member leads
  base::Instant counts_from_;       // no lease's time begins earlier: clients have to find this leader first

  // Empty unless primary.
  std::map<LeaseId, Timing> timings_;  // of all leases, once a promotion has come to its end
  Queue looks_;                        // when to look at each next: when it runs out, or when its revocation should have been applied
  Queue checkpoints_;                  // when to write down what remains
  std::uint64_t checkpoints_left_ = 0;  // until the next scan
  std::deque<LeaseId> expired_;        // found, and not proposed yet
  std::optional<LeaseId> queue_from_;  // during a promotion: from this one on they may be missing in timings_
  std::optional<ExpirySpread> spread_;  // during one of many leases

  bool is_round_wanted_ = false;
  base::IntrusiveList<RenewalWait> waiting_;  // for the next round
  base::IntrusiveList<RenewalWait> asked_;    // for the one that is under way, and until what was committed is applied
  Waits expiring_;                            // until the lease is revoked
  Waits clearing_;                            // until its checkpoint is undone
  base::IntrusiveList<RenewalWait> sure_;     // their round is over: to be decided
  base::IntrusiveList<RenewalWait> refused_;  // to be told that this member is no primary

  node::Pool<Command> commands_;
  std::uint64_t commands_proposed_ = 0;
  std::vector<Command*> under_way_;  // in the order in which they were proposed

  base::IntrusiveList<LeaseFollower> followers_;
  io::DeferredFree deferred_free_;
  io::EndOfTurn later_{[this] { go_on(); }};
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace etcd
