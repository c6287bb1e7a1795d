#include "sim/etcd/lease/lease_plan.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/oracles/hindrances.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using io::sim::Identity;

constexpr std::string_view kLeaseWord = "lease";
constexpr std::string_view kKeysWord = "keys";
constexpr std::array<std::string_view, 3> kLockWays = {"", "service", "election"};  // by LockWay
constexpr std::string_view kLateWord = "late=";
constexpr std::string_view kWaitWord = "wait=";
constexpr std::array<std::string_view, kLeaseLineKindCount> kLeaseKinds = {"grant", "keep", "drop",   "put",  "look",
                                                                           "list",  "revoke", "lock", "stall", "move"};
constexpr std::int64_t kTtlAskedMax = 1'000'000'000;  // seconds
constexpr std::int64_t kLeaseMillisecondsMax = 1'000'000;

std::int64_t milliseconds_of(base::Duration time) { return time / std::chrono::milliseconds(1); }

bool parse_name(std::string_view word, OperationName& name) {
  const std::size_t dot = word.find('.');
  if (dot == word.npos) return false;
  const std::optional<std::uint32_t> client = base::parse_number<std::uint32_t>(word.substr(0, dot));
  const std::optional<std::uint32_t> number = base::parse_number<std::uint32_t>(word.substr(dot + 1));
  if (client && number) name = {*client, *number};
  return client && number;
}

// Leases that outlive any run are as good as longer ones.
bool parse_ttl(std::string_view word, std::int64_t& ttl) {
  const std::optional<std::int64_t> seconds = base::parse_number<std::int64_t>(word);
  ttl = seconds.value_or(0);
  return seconds && ttl <= kTtlAskedMax && ttl >= -kTtlAskedMax;
}

bool parse_lasting(std::string_view word, base::Duration& lasting) {
  const std::int64_t milliseconds = base::parse_number<std::int64_t>(word).value_or(-1);
  lasting = std::chrono::milliseconds(milliseconds);
  return milliseconds >= 0 && milliseconds <= kLeaseMillisecondsMax;
}

// Each once.
bool parse_keep_option(std::string_view word, LeaseLine& line) {
  const bool is_late = word.substr(0, kLateWord.size()) == kLateWord;
  base::Duration& time = is_late ? line.late : line.every;
  if (time != base::Duration::zero()) return false;
  return parse_lasting(word.substr(is_late ? kLateWord.size() : 0), time) && time > base::Duration::zero();
}

// The last word may be there or not.
bool parse_flag(const std::vector<std::string_view>& words, std::size_t place, std::string_view flag, bool& out) {
  out = words.size() == place + 1 && words[place] == flag;
  return out || words.size() == place;
}

// Of a lock; without a word it is the recipe.
bool parse_way(const std::vector<std::string_view>& words, LeaseLine& line) {
  constexpr std::size_t kPlace = 3;
  if (words.size() == kPlace) return true;
  const auto found = std::find(kLockWays.begin() + 1, kLockWays.end(), words[kPlace]);
  if (words.size() > kPlace + 2 || found == kLockWays.end()) return false;
  line.way = static_cast<LockWay>(found - kLockWays.begin());
  if (words.size() == kPlace + 1) return true;
  return words.back().starts_with(kWaitWord) && parse_lasting(words.back().substr(kWaitWord.size()), line.wait) && line.wait > base::Duration::zero();
}

// The words behind the kind.
bool parse_lease_rest(const std::vector<std::string_view>& words, LeaseLine& line) {
  const std::size_t count = words.size();
  switch (line.kind) {
    case LeaseLineKind::list:
    case LeaseLineKind::move: return count == 0;
    case LeaseLineKind::stall: return count == 1 && parse_lasting(words[0], line.lasting);
    case LeaseLineKind::drop:
    case LeaseLineKind::revoke: return count == 1 && parse_name(words[0], line.lease);
    case LeaseLineKind::keep:
      return count > 0 && parse_name(words[0], line.lease) &&
             std::all_of(words.begin() + 1, words.end(), [&](std::string_view word) { return parse_keep_option(word, line); });
    case LeaseLineKind::look: return count > 0 && parse_name(words[0], line.lease) && parse_flag(words, 1, kKeysWord, line.keys);
    case LeaseLineKind::put: {
      const std::optional<std::uint64_t> value_bytes = count == 3 ? base::parse_number<std::uint64_t>(words[1]) : std::nullopt;
      if (!value_bytes || !parse_name(words[2], line.lease)) return false;
      line.key = words[0];
      line.value_bytes = *value_bytes;
      return true;
    }
    case LeaseLineKind::lock:
      if (count < 3 || !parse_ttl(words[1], line.ttl) || !parse_lasting(words[2], line.lasting)) return false;
      line.key = words[0];
      return parse_way(words, line);
    case LeaseLineKind::grant:
      if (count == 0 || !parse_ttl(words[0], line.ttl)) return false;
      if (count == 1) return true;
      if (count != 2 || !words[1].starts_with("id=")) return false;
      line.id = base::parse_number<std::int64_t>(words[1].substr(3)).value_or(0);
      return line.id != 0;
  }
  ASSERT(false && "a kind outside the enumeration");
  return false;
}

// --- drawing ----------------------------------------------------------------------------------------

constexpr std::uint32_t kNobodyLeasesPerMillion = 200'000;
constexpr std::uint64_t kLesseesMax = 3;
constexpr std::uint64_t kContentionRounds = 2;  // at most, during the faults
constexpr std::uint64_t kLeasesMax = 40;      // of one client, besides those of its locks
constexpr std::uint64_t kHangingKeysMax = 5;  // of one lease
constexpr std::int64_t kLongTtlMin = 15;      // seconds
constexpr base::Duration kStallMax = std::chrono::seconds(8);
constexpr base::Duration kAroundTrouble = std::chrono::seconds(2);  // before it, and behind

// What costs somebody the lead, and most of all what it notices late.
std::size_t weight_of(ActionKind kind) {
  switch (kind) {
    case ActionKind::pause:
    case ActionKind::disk_hang:
    case ActionKind::cut_leader: return 3;
    case ActionKind::power_loss:
    case ActionKind::process_kill:
    case ActionKind::process_stop:
    case ActionKind::partition:
    case ActionKind::slow_links: return 1;
    case ActionKind::cut_link:
    case ActionKind::disk_full:
    case ActionKind::wall_jump:
    case ActionKind::bit_rot:
    case ActionKind::clock_drift:
    case ActionKind::reset_links:
    case ActionKind::misdirected_write:
    case ActionKind::lost_disk:
    case ActionKind::one_way_dial:
    case ActionKind::no_descriptors: break;
  }
  return 0;
}

::etcd::ServerConfig config_of(const Plan& plan) {
  ::etcd::ServerConfig config;
  ASSERT(use_sizes(plan, config));
  return config;
}

struct DrawnLease {
  OperationName name;
  base::Duration at{};
  base::Duration trouble{};         // that it is to see
  bool ends_behind_leader = false;  // end_behind_leader()
};

// Draws what one client does; all names carry its place among those that use leases.
//
// What leases promise is in danger when somebody else begins to lead, for a second or so. Hence each is granted, renewed by several, and left alone or
// ended around something that goes wrong.
class LesseeDrawer {
 public:
  // `leases`: what clients before it are granted, to which it adds its own.
  LesseeDrawer(Decisions& decisions, std::uint64_t lessee, const Plan& plan, std::vector<DrawnLease>& leases)
      : decisions_(decisions), lessee_(lessee), plan_(plan), leases_(leases), config_(config_of(plan)) {
    for (const Action& action : plan.actions) troubles_.insert(troubles_.end(), weight_of(action.kind), action.at);
  }

  std::vector<Operation> draw(base::Duration last) {
    share();
    const std::uint64_t count = 1 + below("plan-leases", Who(), kLeasesMax);
    for (std::uint64_t number = 0; number < count; ++number) draw_lease(number);
    for (const Action& action : plan_.actions) {
      if (action.kind == ActionKind::disk_hang) end_while_hanging(action);
      const bool leads_on = action.kind == ActionKind::cut_leader || (action.kind == ActionKind::pause && action.hits_leader);
      if (leads_on && lessee_ == 0) grant_to_cut_leader(action);
      if (action.kind == ActionKind::cut_leader && config_.lease_checkpoint) renew_last_before_cut(action);
      if (action.is_suspension && action.hits_leader) lose_lock_to_others(action);
    }
    add_some(LeaseLineKind::look, 15);
    add_some(LeaseLineKind::list, 8);
    add_some(LeaseLineKind::lock, 8);
    add_some(LeaseLineKind::stall, 4);
    add_some(LeaseLineKind::move, 4);
    contend_during_faults();
    std::sort(lines_.begin(), lines_.end(), [](const Operation& a, const Operation& b) { return a.at != b.at ? a.at < b.at : a.number < b.number; });
    add_last(last);
    contend(kContentionRounds, plan_.faults_until + kUnhinderedAfter, std::chrono::milliseconds(200));
    return std::move(lines_);
  }

 private:
  // `who` begins behind the client's own place.
  struct Who {
    std::uint64_t first = 0;
    std::uint64_t second = 0;
  };
  std::uint64_t below(std::string_view purpose, Who who, std::uint64_t bound) {
    return decisions_.below(purpose, Identity{lessee_, who.first, who.second}, bound);
  }
  // While things go wrong; `to` may be before `from`, and then it is just there.
  base::Duration between(std::string_view purpose, Who who, base::Duration from, base::Duration to) {
    const base::Duration first = std::clamp<base::Duration>(from, std::chrono::milliseconds(1), plan_.faults_until);
    const base::Duration last = std::clamp(to, first, plan_.faults_until);
    return first == last ? first : decisions_.between(purpose, Identity{lessee_, who.first, who.second}, first, last);
  }
  OperationName add(base::Duration at, const LeaseLine& line) {
    const OperationName name{plan_.clients, static_cast<std::uint32_t>(lines_.size())};
    lines_.push_back({name.client, name.number, at, to_text(line)});
    return name;
  }
  void add(base::Duration at, LeaseLineKind kind, const OperationName& lease) {
    LeaseLine line;
    line.kind = kind;
    line.lease = lease;
    add(at, line);
  }
  // Half of all clients do none of it.
  bool never(LeaseLineKind kind) { return below("plan-lease-never", {static_cast<std::uint64_t>(kind)}, 2) == 0; }

  // Mostly of seconds, so that a run sees many end; some below what the members allow, and some that outlive most faults.
  std::int64_t ttl(std::uint64_t number) {
    switch (below("plan-lease-kind", {number}, 8)) {
      case 0: return 0;
      case 1: return kLongTtlMin + static_cast<std::int64_t>(below("plan-lease-ttl", {number}, 16));
      default: return 1 + static_cast<std::int64_t>(below("plan-lease-ttl", {number}, 5));
    }
  }

  base::Duration draw_trouble(std::uint64_t number) {
    if (troubles_.empty() || below("plan-lease-any-time", {number}, 4) == 0) {
      return between("plan-lease-at", {number}, base::Duration::zero(), plan_.faults_until);
    }
    return troubles_[below("plan-lease-trouble", {number}, troubles_.size())];
  }

  void draw_lease(std::uint64_t number) {
    DrawnLease lease;
    lease.trouble = draw_trouble(number);
    // What is asked for without a leader is granted first of all by the next one, of whom the one before has not heard.
    const bool is_early = below("plan-lease-early", {number}, 2) == 0;
    lease.at = between("plan-lease-grant", {number}, lease.trouble - (is_early ? kAroundTrouble : base::Duration::zero()), lease.trouble + kAroundTrouble / 2);
    LeaseLine grant;
    grant.kind = LeaseLineKind::grant;
    grant.ttl = ttl(number);
    // Few, so that somebody else has it now and then, or had it before.
    if (below("plan-lease-has-id", {number}, 6) == 0) grant.id = static_cast<std::int64_t>(below("plan-lease-id", {number}, 5)) * 2 - 3;
    lease.name = add(lease.at, grant);
    leases_.push_back(lease);
    // Half of the long ones are left alone: what was written down of them is all that the next leader has.
    if (below("plan-lease-kept", {number}, grant.ttl >= kLongTtlMin ? 2 : 8) != 0) keep(lease, lease.at, number);
    if (!never(LeaseLineKind::revoke) && below("plan-lease-revoked", {number}, 2) == 0) {
      add(between("plan-lease-revoke", {number}, std::max(lease.at, lease.trouble), lease.trouble + kAroundTrouble / 4), LeaseLineKind::revoke, lease.name);
    }
    if (!never(LeaseLineKind::put)) hang_keys(lease, number);
  }

  // For a while, or to the end. Whoever renews often has just done so whatever happens.
  void keep(const DrawnLease& lease, base::Duration from, std::uint64_t number) {
    LeaseLine line;
    line.kind = LeaseLineKind::keep;
    line.lease = lease.name;
    if (below("plan-lease-often", {number}, 2) == 0) line.every = std::chrono::milliseconds(100 + below("plan-lease-every", {number}, 500));
    if (below("plan-lease-gives-up", {number}, 2) == 0) line.late = std::chrono::milliseconds(100 + below("plan-lease-late", {number}, 900));
    add(from, line);
    if (below("plan-lease-dropped", {number}, 8) == 0) return;
    add(between("plan-lease-drop", {number}, std::max(from, lease.trouble), lease.trouble + 2 * kAroundTrouble), LeaseLineKind::drop, lease.name);
  }

  // A leader whose disk hangs does not hear by itself of what the others have committed. So something ends then that is renewed all the time.
  void end_while_hanging(const Action& action) {
    LeaseLine grant;
    grant.kind = LeaseLineKind::grant;
    grant.ttl = 5;
    const base::Duration at = between("plan-lease-before-hang", {action.id}, action.at - kAroundTrouble, action.at);
    LeaseLine keep;
    keep.kind = LeaseLineKind::keep;
    keep.lease = add(at, grant);
    keep.every = std::chrono::milliseconds(50);
    add(at, keep);
    add(between("plan-lease-while-hanging", {action.id}, action.at, action.at + action.lasting / 2), LeaseLineKind::revoke, keep.lease);
    stop_renewing(action.at + action.lasting, keep.lease);
  }

  // A leader that is cut off, or suspended, leads for a while beside the next one, and does not know. So something ends at that one, and everybody asks after it.
  void grant_to_cut_leader(const Action& action) {
    DrawnLease lease;
    lease.trouble = action.at + action.delay;
    lease.at = between("plan-lease-before-cut", {action.id}, action.at - kAroundTrouble, action.at);
    lease.ends_behind_leader = true;
    LeaseLine grant;
    grant.kind = LeaseLineKind::grant;
    grant.ttl = 5;
    lease.name = add(lease.at, grant);
    leases_.push_back(lease);
    end_behind_leader(lease);
  }

  // Who has a lock asks a leader that is suspended to renew its lease, while that ends at the next one and others take the lock. The answer comes
  // when the old leader goes on.
  void lose_lock_to_others(const Action& action) {
    LeaseLine line;
    line.kind = LeaseLineKind::lock;
    line.key = "a0";
    line.ttl = 8;
    line.lasting = std::chrono::seconds(10);
    line.way = below("plan-lock-behind-service", {action.id}, 2) == 0 ? LockWay::service : LockWay::recipe;
    if (lessee_ == 0) {
      DrawnLease lease;
      lease.trouble = action.at;
      lease.at = between("plan-lock-before-suspension", {action.id}, action.at - kAroundTrouble, action.at);
      lease.ends_behind_leader = true;
      lease.name = add(lease.at, line);
      leases_.push_back(lease);
      end_behind_leader(lease);
    }
    add(between("plan-lock-behind-suspension", {action.id}, action.at + config_.election_timeout, action.at + action.lasting), line);
  }

  // Little is left of it when somebody renews it for the last time, and the leader writes that down just then: for the first time, or once more.
  void renew_last_before_cut(const Action& action) {
    constexpr std::uint64_t kLeases = 6;
    const base::Duration cut = action.at + action.delay;
    for (std::uint64_t lease = 0; lease < kLeases; ++lease) {
      const base::Duration age = lease % 2 == 0 ? config_.tuning.lease_checkpoint_interval : std::chrono::seconds(4);
      LeaseLine grant;
      grant.kind = LeaseLineKind::grant;
      grant.ttl = 5;
      LeaseLine keep;
      keep.kind = LeaseLineKind::keep;
      keep.lease = add(between("plan-lease-long-before-cut", {action.id, lease}, cut - age - std::chrono::milliseconds(500), cut - age), grant);
      keep.every = std::chrono::minutes(10);
      add(between("plan-lease-last-renewal", {action.id, lease}, cut - std::chrono::milliseconds(400), cut), keep);
    }
  }

  // The next one comes behind the shortest election timeout, and the old one may go on as long again. Nobody knows who of them a client is with, so each both
  // ends it and asks, and more than once: what a member passes on to the old one is lost.
  void end_behind_leader(const DrawnLease& lease) {
    LeaseLine keep;
    keep.kind = LeaseLineKind::keep;
    keep.lease = lease.name;
    keep.every = std::chrono::milliseconds(50);
    add(lease.at, keep);
    const base::Duration from = lease.trouble + config_.election_timeout * 5 / 4;
    const base::Duration to = std::min(lease.trouble + config_.election_timeout * 3, plan_.faults_until);
    for (base::Duration at = from; at < to; at += config_.election_timeout / 4) add(at, LeaseLineKind::revoke, lease.name);
    for (base::Duration at = from; at < to; at += std::chrono::milliseconds(100)) add(at, LeaseLineKind::look, lease.name);
    stop_renewing(to, lease.name);
  }

  // A lease that has outlived its trouble would else be renewed twenty times a second until the run ends.
  void stop_renewing(base::Duration over, const OperationName& lease) {
    add(std::min(over + kAroundTrouble, plan_.faults_until), LeaseLineKind::drop, lease);
  }

  // Some of what others were granted.
  void share() {
    constexpr std::uint64_t kOthers = 1000;  // numbers that no lease of its own has
    const std::vector<DrawnLease> others = leases_;
    for (std::uint64_t place = 0; place < others.size(); ++place) {
      const DrawnLease& other = others[place];
      const std::uint64_t number = kOthers + place;
      if (other.ends_behind_leader) {
        end_behind_leader(other);
        continue;
      }
      if (!never(LeaseLineKind::keep) && below("plan-lease-shared", {number}, 3) == 0) {
        const bool is_at_once = below("plan-lease-at-once", {number}, 2) == 0;
        keep(other, is_at_once ? other.at : between("plan-lease-share", {number}, other.at, other.at + kAroundTrouble), number);
      }
      if (never(LeaseLineKind::revoke) || below("plan-lease-ended", {number}, 8) != 0) continue;
      add(between("plan-lease-end", {number}, other.at, other.trouble + 2 * kAroundTrouble), LeaseLineKind::revoke, other.name);
    }
  }

  void hang_keys(const DrawnLease& lease, std::uint64_t number) {
    const std::uint64_t keys = below("plan-lease-puts", {number}, kHangingKeysMax + 1);
    for (std::uint64_t key = 0; key < keys; ++key) {
      LeaseLine put;
      put.kind = LeaseLineKind::put;
      put.lease = lease.name;
      // Keys that others write, too, and some that nobody else knows.
      put.key = (below("plan-lease-own-key", {number, key}, 2) == 0 ? "hung" : "k") + std::to_string(below("plan-lease-key", {number, key}, 12));
      put.value_bytes = below("plan-lease-value", {number, key}, 100);
      add(between("plan-lease-put", {number, key}, lease.at, lease.at + 2 * kAroundTrouble), put);
    }
  }

  void add_some(LeaseLineKind kind, std::uint64_t most) {
    const auto which = static_cast<std::uint64_t>(kind);
    if (never(kind)) return;
    const std::uint64_t count = 1 + below("plan-lease-count", {which}, most);
    for (std::uint64_t number = 0; number < count; ++number) {
      const Who who{which, number};
      LeaseLine line;
      line.kind = kind;
      base::Duration from{};
      base::Duration to = plan_.faults_until;
      if (kind == LeaseLineKind::look) {
        const DrawnLease& lease = leases_[below("plan-lease-looked-at", who, leases_.size())];
        line.lease = lease.name;
        line.keys = below("plan-lease-keys", who, 2) == 0;
        from = lease.at;
        to = lease.trouble + 5 * kAroundTrouble;
      }
      if (kind == LeaseLineKind::stall) line.lasting = decisions_.between("plan-lease-stall", {lessee_, number}, std::chrono::milliseconds(100), kStallMax);
      if (kind == LeaseLineKind::lock) line = lock(number);
      add(between("plan-lease-does-at", who, from, to), line);
    }
  }

  // Their names stand before all keys of the workload, which sweeps ranges away.
  LeaseLine lock(std::uint64_t number) {
    LeaseLine line;
    line.kind = LeaseLineKind::lock;
    line.key = "a" + std::to_string(below("plan-lock", {number}, 2));
    line.ttl = 1 + static_cast<std::int64_t>(below("plan-lock-ttl", {number}, 5));
    line.lasting = std::chrono::milliseconds(10 + below("plan-lock-held", {number}, 6000));
    if (below("plan-lock-service", {number}, 2) == 0) line.way = LockWay::service;
    // In lines of their own: what the services of one would make of the other's keys nobody has promised.
    if (below("plan-lock-election", {number}, 3) == 0) {
      line.way = LockWay::election;
      line.key = "e" + line.key;
    }
    return line;
  }

  // All clients draw the same times and the same queues, so that they meet there.
  void contend_during_faults() {
    const std::uint64_t rounds = decisions_.below("plan-contention-rounds", {}, kContentionRounds + 1);
    for (std::uint64_t round = 0; round < rounds; ++round) {
      const base::Duration at = decisions_.between("plan-contention-at", {round}, std::chrono::milliseconds(1), plan_.faults_until);
      contend(round, at, std::chrono::milliseconds(1500));
    }
  }

  // Several attempts queue for one lock or election at once. During the faults some cancel soon, and the others outwait any timeout.
  void contend(std::uint64_t round, base::Duration at, base::Duration held_max) {
    const bool is_election = decisions_.below("plan-contention-election", {round}, 2) == 0;
    const std::uint64_t count = 2 + below("plan-contenders", {round}, 2);
    for (std::uint64_t number = 0; number < count; ++number) {
      const Who who{round, number};
      LeaseLine line;
      line.kind = LeaseLineKind::lock;
      line.key = (is_election ? "ec" : "c") + std::to_string(round);
      line.ttl = 2 + static_cast<std::int64_t>(below("plan-contender-ttl", who, 4));
      line.lasting = std::chrono::milliseconds(10 + below("plan-contender-held", who, static_cast<std::uint64_t>(milliseconds_of(held_max))));
      // An observer may skip a leader that is gone within the limit of a wait.
      if (is_election && lessee_ == 0 && number == 1) line.lasting += std::chrono::seconds(1);
      line.way = is_election ? LockWay::election : LockWay::service;
      line.wait = std::chrono::seconds(at < plan_.faults_until ? 25 : 8);
      if (below("plan-contender-cancels", who, 5) == 0) line.wait = std::chrono::milliseconds(1 + below("plan-contender-wait", who, 1000));
      add(at, line);
    }
  }

  // One lease that nobody renews, one that is kept to the end, and a lock.
  void add_last(base::Duration at) {
    constexpr std::uint64_t kLastLock = 1000;
    LeaseLine grant;
    grant.kind = LeaseLineKind::grant;
    grant.ttl = 2;
    add(at, grant);
    grant.ttl = 3;
    const OperationName kept = add(at, grant);
    add(at, LeaseLineKind::keep, kept);
    add(at, lock(kLastLock));
    add(at + std::chrono::seconds(2), LeaseLineKind::look, kept);
  }

  Decisions& decisions_;
  const std::uint64_t lessee_;
  const Plan& plan_;
  std::vector<DrawnLease>& leases_;
  const ::etcd::ServerConfig config_;  // of the members
  std::vector<base::Duration> troubles_;
  std::vector<Operation> lines_;
};

}  // namespace

std::string to_text(const OperationName& name) { return std::to_string(name.client) + "." + std::to_string(name.number); }

std::string to_text(const LeaseLine& line) {
  std::string out = std::string(kLeaseWord) + " " + std::string(kLeaseKinds[static_cast<std::size_t>(line.kind)]);
  switch (line.kind) {
    case LeaseLineKind::list:
    case LeaseLineKind::move: return out;
    case LeaseLineKind::stall: return out + " " + std::to_string(milliseconds_of(line.lasting));
    case LeaseLineKind::keep:
      out += " " + to_text(line.lease);
      if (line.every > base::Duration::zero()) out += " " + std::to_string(milliseconds_of(line.every));
      if (line.late > base::Duration::zero()) out += " " + std::string(kLateWord) + std::to_string(milliseconds_of(line.late));
      return out;
    case LeaseLineKind::drop:
    case LeaseLineKind::revoke: return out + " " + to_text(line.lease);
    case LeaseLineKind::look: return out + " " + to_text(line.lease) + (line.keys ? " " + std::string(kKeysWord) : "");
    case LeaseLineKind::put: return out + " " + line.key + " " + std::to_string(line.value_bytes) + " " + to_text(line.lease);
    case LeaseLineKind::lock:
      return out + " " + line.key + " " + std::to_string(line.ttl) + " " + std::to_string(milliseconds_of(line.lasting)) +
             (line.way == LockWay::recipe ? "" : " ") + std::string(kLockWays[static_cast<std::size_t>(line.way)]) +
             (line.wait > base::Duration::zero() ? " " + std::string(kWaitWord) + std::to_string(milliseconds_of(line.wait)) : "");
    case LeaseLineKind::grant: return out + " " + std::to_string(line.ttl) + (line.id != 0 ? " id=" + std::to_string(line.id) : "");
  }
  ASSERT(false && "a kind outside the enumeration");
  return out;
}

base::Result<std::optional<LeaseLine>> parse_lease_line(std::string_view text) {
  std::vector<std::string_view> words = base::split_nonempty(text, ' ');
  if (words.empty() || words[0] != kLeaseWord) return std::optional<LeaseLine>();
  const auto kind = std::find(kLeaseKinds.begin(), kLeaseKinds.end(), words.size() > 1 ? words[1] : std::string_view());
  LeaseLine line;
  if (kind != kLeaseKinds.end()) {
    line.kind = static_cast<LeaseLineKind>(kind - kLeaseKinds.begin());
    words.erase(words.begin(), words.begin() + 2);
    if (parse_lease_rest(words, line)) return std::optional<LeaseLine>(std::move(line));
  }
  return base::fail(base::Code::invalid, "`" + std::string(text) + "` is not a valid lease operation");
}

void draw_lessees(Decisions& decisions, base::Duration last, Plan& plan) {
  ASSERT(plan.clients > 0 && last >= plan.faults_until);
  if (!plan.is_focused && decisions.happens("plan-nobody-leases", {}, kNobodyLeasesPerMillion)) return;
  draw_lease_sizes(decisions, plan);
  const std::uint64_t count = 1 + decisions.below("plan-lessees", {}, kLesseesMax);
  std::vector<DrawnLease> leases;
  for (std::uint64_t lessee = 0; lessee < count; ++lessee) {
    const std::vector<Operation> lines = LesseeDrawer(decisions, lessee, plan, leases).draw(last);
    plan.operations.insert(plan.operations.end(), lines.begin(), lines.end());
    ++plan.clients;
  }
}

}  // namespace sim::etcd
