// sim/etcd/lease/lease_oracle.h: what clients are told of their leases, held against the committed log and true time.
//
// The log says which lease stood when; clients say what they asked, when, and what came of it. Members count on clocks that may be wrong, so
// what they promise is less by that (clock_errors.h). Each guarantee has words of its own; who owns a lock is judged besides (lock_oracle.h).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/lease.pb.h"
#include "core/rpc/status.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/lease/lock_oracle.h"
#include "sim/etcd/lease/queue_oracle.h"
#include "sim/etcd/sizes/clock_errors.h"
#include "sim/tenant.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

enum class LeaseGuarantee : std::uint8_t {
  answered,   // each answer is one to what was asked; renewals are answered one by one and in order
  granted,    // a lease has the time that was asked for, or the least that there is
  lasting,    // it does not run out before its time has passed since it was granted, or last renewed as a client was told
  handed_on,  // nor before a new leader has given it its time again, or what was written down of it
  ending,     // when nothing goes wrong any more, who is not renewed ends in time
  over,       // what has ended is not renewed
  standing,   // nobody is told that there is none while there is one, nor that there is one while there is none
  shown,      // what remains of it and what hangs on it is told as it is
  listed,     // all that are listed stood at one time, and no others
};
std::string_view name_of(LeaseGuarantee guarantee);

enum class LeaseAsked : std::uint8_t { grant, renew, look, list, revoke };

// What a client has asked, and what was known then.
struct LeaseQuestion {
  OperationName by;
  LeaseAsked what = LeaseAsked::list;
  std::int64_t lease = 0;    // 0: none in particular
  base::Duration at{};
  base::LogIndex committed;
  std::int64_t revealed = 0;  // revision that anybody had been shown
  std::uint64_t order = 0;    // among all questions
};

struct LeaseCounts {
  std::uint64_t granted = 0;
  std::uint64_t renewed = 0;
  std::uint64_t lost = 0;           // renewals that came too late
  std::uint64_t looked = 0;         // at one, or at all
  std::uint64_t revoked = 0;        // since a client wanted it, or may have
  std::uint64_t ran_out = 0;
  std::uint64_t ran_out_in_calm = 0;  // of those
};

struct LeaseRules {
  ClockErrors clocks = {};
  base::Duration election_timeout{};
  std::int64_t ttl_min = 0;      // seconds
  base::Duration calm_from{};    // a leader stands from then on, and nothing delays it
  base::Duration tries_again{};  // when a request was refused, for too much waited to be applied
  base::Duration spread{};       // so much more a new leader may give, lest all end at once
  base::Duration pace{};         // how much later the last lease may end when all expire together
};

// As clients tell each other.
struct GrantedLease {
  std::int64_t id = 0;
  std::int64_t ttl = 0;         // seconds
  base::Duration good_until{};  // it does not run out before
};

class LeaseOracle {
 public:
  static constexpr std::string_view kName = "leases";
  // `log` has replayed each entry before this one hears of it. All references outlive it.
  LeaseOracle(const KvOracle& log, LeaseRules rules, Findings& findings) : log_(log), rules_(std::move(rules)), findings_(findings), locks_(findings), lines_(log, findings) {}

  // From now on, the oracle of steady progress learns how long each lease has lasted.
  void use(Machines& machines) { machines_ = &machines; }
  void on_committed(const base::Entry& entry, base::Duration now);
  void at_end(base::Duration now);

  // A client asks, and then is answered by one of those below, or never.
  LeaseQuestion ask(const OperationName& by, LeaseAsked what, std::int64_t lease, base::Duration now);
  void on_granted(const LeaseQuestion& question, std::int64_t ttl, const etcdserverpb::LeaseGrantResponse& response);
  void on_renewed(const LeaseQuestion& question, const etcdserverpb::LeaseKeepAliveResponse& response, base::Duration now);
  void on_sampled(const LeaseQuestion& question, bool has_asked_for_keys, const etcdserverpb::LeaseTimeToLiveResponse& response, base::Duration now);
  void on_listed(const LeaseQuestion& question, const etcdserverpb::LeaseLeasesResponse& response);
  void on_revoked(const LeaseQuestion& question);
  void on_error(const LeaseQuestion& question, const rpc::Status& status);
  void on_refused(const LeaseQuestion& question);  // nothing came of it, and why is somebody else's matter

  // Until when a lease stands for sure that was granted or renewed to who asked then.
  base::Duration good_until(base::Duration asked_at, std::int64_t ttl) const;

  void accuse(const LeaseQuestion& question, LeaseGuarantee guarantee, const std::string& what);
  LockOracle& locks() { return locks_; }
  const LockOracle& locks() const { return locks_; }
  QueueOracle& lines() { return lines_; }
  const QueueOracle& lines() const { return lines_; }
  const LeaseCounts& counts() const { return counts_; }

 private:
  struct Committed {
    base::Term term;
    base::Duration at{};
  };
  // Of one life of a lease, besides what the log says.
  struct Told {
    base::Duration good_until{};  // to clients
    base::Duration renewed_by{};  // no renewal of it takes effect later, unless one is asked for later
    base::Duration renewed_at{};  // when the last response to a renewal arrived
    bool was_unwanted = false;    // when it ended
    std::uint64_t gone_since = 0;  // the newest question when somebody was first told that it has ended; 0: nobody was
  };

  base::LogIndex last() const { return base::LogIndex(committed_.size()); }
  const Committed& committed(base::LogIndex index) const { return committed_[index.value() - 1]; }
  const LeaseLife* standing(std::int64_t lease) const { return log_.leases().find(lease, last()); }
  bool was_absent(std::int64_t lease, base::LogIndex from) const;
  base::Duration applied_by(base::LogIndex index) const;
  base::Duration due(const LeaseLife& life) const;

  std::string not_handed_on(const LeaseLife& life, base::Duration now) const;  // empty: it was

  void on_ended(std::int64_t lease, const LeaseLife& life);
  void report_wait(std::int64_t lease, const LeaseLife& life);
  void on_checkpoint(std::int64_t lease, const LeaseLife& life);
  bool ends_with_the_one_before(std::int64_t lease, const LeaseLife& life) const;
  void reveal_end(const LeaseQuestion& question);
  bool may_be_renewed(const LeaseLife& life, const LeaseQuestion& question) const;
  bool was_end_revealed(const LeaseLife& life, const LeaseQuestion& question) const;
  void tell(const LeaseQuestion& question, const LeaseLife& life, std::int64_t ttl);
  void note_renewal(std::int64_t lease, base::Duration by);
  bool hung_together(const LeaseQuestion& question, const std::set<std::string>& keys) const;
  bool stood_together(const std::set<std::int64_t>& leases, std::int64_t revision) const;
  void accuse_log(LeaseGuarantee guarantee, std::int64_t lease, const std::string& what, VerdictKind kind = VerdictKind::safety);

  const KvOracle& log_;
  const LeaseRules rules_;
  Findings& findings_;
  Machines* machines_ = nullptr;
  LockOracle locks_;
  QueueOracle lines_;
  LeaseCounts counts_;
  std::vector<Committed> committed_;               // of log index 1 and up
  std::map<base::Term, base::LogIndex> terms_;     // where each begins
  std::map<base::LogIndex, Told> told_;            // by where the lease was granted
  std::map<std::int64_t, std::uint32_t> unwanted_;  // leases: how many requests may still end each
  std::map<std::int64_t, std::uint32_t> open_renewals_;  // by lease: how many have no response
  std::uint64_t questions_ = 0;
};

}  // namespace sim::etcd
