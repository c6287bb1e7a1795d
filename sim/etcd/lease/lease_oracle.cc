#include "sim/etcd/lease/lease_oracle.h"

#include <algorithm>
#include <array>
#include <set>

#include "core/base/assert.h"
#include "core/etcd/errors.h"
#include "sim/exemptions.h"
#include "sim/node/client/outcome.h"
#include "sim/report/words.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kAllKeys("\0", 1);
// A renewal that its client has given up may still be on its way, and a member that has it asks for the leader for as long as any request may take.
constexpr base::Duration kStillOnItsWay = std::chrono::seconds(12);
constexpr base::Duration kMayStillRunOut = std::chrono::seconds(3);  // ends_with_the_one_before()
constexpr base::Duration kAppliedWithin = std::chrono::seconds(8);   // applied_by()
// The leader looks every half a second; then the end goes through the log.
constexpr base::Duration kScanInterval = std::chrono::milliseconds(500);
constexpr base::Duration kEndsWithin = kScanInterval + std::chrono::seconds(2);

std::string lease_text(std::int64_t lease) { return "lease " + std::to_string(lease); }
base::Duration time_of(std::int64_t ttl) { return std::chrono::seconds(ttl); }
// What whoever begins to lead there gives it.
base::Duration time_left(const LeaseLife& life, base::LogIndex begin) {
  const std::int64_t remaining = life.remaining_ttl(begin);
  return time_of(remaining > 0 ? remaining : life.granted_ttl);
}

std::string asked_words(const LeaseQuestion& question) {
  constexpr std::array<std::string_view, 5> kWords = {"grant", "renew", "look at", "list all", "revoke"};
  std::string out(kWords[static_cast<std::size_t>(question.what)]);
  return question.lease == 0 ? out : out + " " + lease_text(question.lease);
}

}  // namespace

std::string_view name_of(LeaseGuarantee guarantee) {
  switch (guarantee) {
    case LeaseGuarantee::answered: return "answered";
    case LeaseGuarantee::granted: return "granted";
    case LeaseGuarantee::lasting: return "lasting";
    case LeaseGuarantee::handed_on: return "handed on";
    case LeaseGuarantee::ending: return "ending";
    case LeaseGuarantee::over: return "over";
    case LeaseGuarantee::standing: return "standing";
    case LeaseGuarantee::shown: return "shown";
    case LeaseGuarantee::listed: return "listed";
  }
  ASSERT(false && "a guarantee outside the enumeration");
  return {};
}

void LeaseOracle::accuse(const LeaseQuestion& question, LeaseGuarantee guarantee, const std::string& what) {
  findings_.safety(kName, "client " + std::to_string(question.by.client) + ", line " + std::to_string(question.by.number) + " (" + asked_words(question) +
                              "), violation of `" + std::string(name_of(guarantee)) + "`: " + what,
                   Subject{question.by, {}, {}, {}});
}

void LeaseOracle::accuse_log(LeaseGuarantee guarantee, std::int64_t lease, const std::string& what, VerdictKind kind) {
  findings_.report(kind, kName, lease_text(lease) + ", violation of `" + std::string(name_of(guarantee)) + "`: " + what, Subject{{}, {}, last(), {}});
}

base::Duration LeaseOracle::good_until(base::Duration asked_at, std::int64_t ttl) const { return rules_.clocks.earliest(asked_at, time_of(ttl)); }

// --- the log ----------------------------------------------------------------------------------------

void LeaseOracle::on_committed(const base::Entry& entry, base::Duration now) {
  committed_.push_back({entry.id.term, now});
  ASSERT(entry.id.index == last());
  lines_.on_committed(now);
  if (entry.kind == base::EntryKind::empty) terms_.emplace(entry.id.term, entry.id.index);
  if (entry.kind != base::EntryKind::command) return;
  for (const auto& [lease, lives] : log_.leases().all()) {
    if (lives.back().end && lives.back().end->at == last()) on_ended(lease, lives.back());
    if (lives.back().checkpoints.size() > 1 && lives.back().checkpoints.back().first == last()) on_checkpoint(lease, lives.back());
  }
}

// due() goes by the newest checkpoint, so a leader that ignored the one before and wrote a longer time would never be late. Only a renewal
// may prolong a lease, and that first writes a checkpoint of zero.
void LeaseOracle::on_checkpoint(std::int64_t lease, const LeaseLife& life) {
  const std::int64_t before = life.checkpoints[life.checkpoints.size() - 2].second;
  const std::int64_t after = life.checkpoints.back().second;
  const base::Duration rounding = std::chrono::seconds(1);
  if (before == 0 || time_of(after) <= time_of(before) + rules_.election_timeout + rules_.spread + rounding) return;
  accuse_log(LeaseGuarantee::ending, lease,
             "a checkpoint raised the remaining TTL from " + std::to_string(before) + " s to " + std::to_string(after) + " s without a renewal");
}

// A new leader gives every lease an election timeout more, also one that is renewed during that time.
void LeaseOracle::report_wait(std::int64_t lease, const LeaseLife& life) {
  if (machines_ == nullptr || (open_renewals_[lease] > 0 && findings_.exempt(Exemption::expiry_after_lost_renewal))) return;
  const base::Duration since = std::max(committed(life.granted_at).at, told_[life.granted_at].renewed_at);
  const std::string what = "the expiry of " + lease_text(lease) + ", whose TTL is " + seconds_text(time_of(life.granted_ttl)) + ",";
  machines_->on_waited({.member = ClientWait::kLeader,
                        .what = what,
                        .waited = committed(last()).at - since,
                        .allowance = time_of(life.granted_ttl) + rules_.election_timeout + kScanInterval + rules_.pace});
}

void LeaseOracle::on_ended(std::int64_t lease, const LeaseLife& life) {
  report_wait(lease, life);
  const base::Duration now = committed(last()).at;
  Told& told = told_[life.granted_at];
  told.was_unwanted = unwanted_.count(lease) > 0 || (ends_with_the_one_before(lease, life) && findings_.exempt(Exemption::reused_lease_id));
  if (told.was_unwanted) {
    ++counts_.revoked;
    return;
  }
  ++counts_.ran_out;
  if (now >= rules_.calm_from) ++counts_.ran_out_in_calm;
  if (now < told.good_until) {
    return accuse_log(LeaseGuarantee::lasting, lease, "the lease expired at " + seconds_text(now) + ", but had to last until " + seconds_text(told.good_until));
  }
  if (const std::string wrong = not_handed_on(life, now); !wrong.empty()) return accuse_log(LeaseGuarantee::handed_on, lease, wrong);
  if (now > due(life)) {
    accuse_log(LeaseGuarantee::ending, lease, "the lease expired late, at " + seconds_text(now) + "; no client renewed it, and it was due at " + seconds_text(due(life)),
               VerdictKind::liveness);
  }
}

// The end of a lease that ran out is on its way when somebody else ends it and a new one gets its id: then that one ends, too, as it may in
// etcd (docs/replace-etcd/guarantees.md).
bool LeaseOracle::ends_with_the_one_before(std::int64_t lease, const LeaseLife& life) const {
  const std::vector<LeaseLife>& lives = log_.leases().lives(lease);
  const auto one_before = [&](const LeaseLife& one) {
    return one.end && one.end->at < life.granted_at && committed(life.end->at).at - committed(one.end->at).at < kMayStillRunOut;
  };
  return std::any_of(lives.begin(), lives.end(), one_before);
}

// Whoever begins to lead does not know what the leader before has promised since it was written down, and clients have to find him first
// (behaviour reference §5.3).
std::string LeaseOracle::not_handed_on(const LeaseLife& life, base::Duration now) const {
  const auto begin = terms_.find(committed(last()).term);
  if (begin == terms_.end() || life.granted_at > begin->second) return {};
  const base::Duration left = time_left(life, begin->second);
  const base::Duration since = committed(begin->second).at;
  if (now >= rules_.clocks.earliest(since, left + rules_.election_timeout)) return {};
  return "the lease expired at " + seconds_text(now) + ", but the leader since " + seconds_text(since) + " had to reset its TTL to " + seconds_text(left) +
         " plus an election timeout";
}

// When the leader has applied what was committed then: a disk that hangs holds that back, until the calm.
base::Duration LeaseOracle::applied_by(base::LogIndex index) const {
  const base::Duration at = committed(index).at;
  return std::max(at, std::min(at + kAppliedWithin, rules_.calm_from));
}

// When a lease has run out that nobody renews any more: whoever leads gives one that is older than his term what was written down of it, or all
// of its time. What goes wrong puts that off until the calm, and no longer.
base::Duration LeaseOracle::due(const LeaseLife& life) const {
  ASSERT(!terms_.empty());
  const base::LogIndex begin = terms_.rbegin()->second;
  const base::Duration led_since = applied_by(begin);
  const bool is_older = life.granted_at < begin;
  base::Duration due = is_older ? rules_.clocks.latest(led_since, time_left(life, begin) + rules_.election_timeout)
                                : rules_.clocks.latest(applied_by(life.granted_at), time_of(life.granted_ttl));
  const auto told = told_.find(life.granted_at);
  if (told != told_.end() && told->second.renewed_by >= led_since) {
    due = std::max(due, rules_.clocks.latest(told->second.renewed_by, time_of(life.granted_ttl)));
  }
  return std::max(due, rules_.calm_from) + rules_.election_timeout + kEndsWithin + rules_.tries_again;
}

void LeaseOracle::at_end(base::Duration now) {
  for (const auto& [lease, lives] : log_.leases().all()) {
    if (lives.back().end || now <= due(lives.back())) continue;
    return accuse_log(LeaseGuarantee::ending, lease, "the lease still exists, but no client renewed it and it was due at " + seconds_text(due(lives.back())), VerdictKind::liveness);
  }
}

bool LeaseOracle::was_absent(std::int64_t lease, base::LogIndex from) const {
  const LeaseLife* const life = standing(lease);
  return life == nullptr || life->granted_at > from;
}

// --- the clients ------------------------------------------------------------------------------------

LeaseQuestion LeaseOracle::ask(const OperationName& by, LeaseAsked what, std::int64_t lease, base::Duration now) {
  if (what == LeaseAsked::revoke) ++unwanted_[lease];
  if (what == LeaseAsked::renew) ++open_renewals_[lease];
  if (what == LeaseAsked::renew) note_renewal(lease, now + kStillOnItsWay);
  return {by, what, lease, now, last(), log_.revealed_revision(), ++questions_};
}

void LeaseOracle::note_renewal(std::int64_t lease, base::Duration by) {
  const LeaseLife* const life = standing(lease);
  if (life == nullptr) return;
  Told& told = told_[life->granted_at];
  told.renewed_by = std::max(told.renewed_by, by);
}

// Who asked has been told that there is no such lease.
void LeaseOracle::reveal_end(const LeaseQuestion& question) {
  for (const LeaseLife& life : log_.leases().lives(question.lease)) {
    std::uint64_t& gone_since = told_[life.granted_at].gone_since;
    if (life.end && life.granted_at <= question.committed && gone_since == 0) gone_since = questions_;
  }
}

// To anybody, before this was asked: by an answer, or by a key that went with it.
bool LeaseOracle::was_end_revealed(const LeaseLife& life, const LeaseQuestion& question) const {
  if (!life.end) return false;
  if (life.end->keys > 0 && life.end->revision <= question.revealed) return true;
  const auto told = told_.find(life.granted_at);
  return told != told_.end() && told->second.gone_since > 0 && question.order > told->second.gone_since;
}

// Whoever asked was told that it has so much time from when he asked.
void LeaseOracle::tell(const LeaseQuestion& question, const LeaseLife& life, std::int64_t ttl) {
  Told& told = told_[life.granted_at];
  const base::Duration until = good_until(question.at, ttl);
  told.good_until = std::max(told.good_until, until);
  if (!life.end || told.was_unwanted || committed(life.end->at).at >= until) return;
  accuse(question, LeaseGuarantee::lasting, "the response promises the lease until " + seconds_text(until) + " at least, but it expired at " + seconds_text(committed(life.end->at).at));
}

void LeaseOracle::on_granted(const LeaseQuestion& question, std::int64_t ttl, const etcdserverpb::LeaseGrantResponse& response) {
  ++counts_.granted;
  const std::string what = lease_text(response.id()) + " of " + std::to_string(response.ttl()) + " s";
  if (question.lease != 0 && question.lease != response.id()) return accuse(question, LeaseGuarantee::granted, "the member granted " + what);
  if (response.ttl() != std::max(ttl, rules_.ttl_min)) {
    return accuse(question, LeaseGuarantee::granted, "the member granted " + what + " instead of " + std::to_string(std::max(ttl, rules_.ttl_min)) + " s");
  }
  // Somebody else may have had one of this id since.
  const std::vector<LeaseLife>& lives = log_.leases().lives(response.id());
  const auto life = std::find_if(lives.rbegin(), lives.rend(), [&](const LeaseLife& one) { return one.granted_at > question.committed && one.granted_ttl == response.ttl(); });
  if (life == lives.rend()) return accuse(question, LeaseGuarantee::answered, "the member granted " + what + ", but the log has no such grant");
  tell(question, *life, response.ttl());
}

// What had ended when it was asked for is renewed by nobody, whatever he believes.
bool LeaseOracle::may_be_renewed(const LeaseLife& life, const LeaseQuestion& question) const {
  return !life.end || committed(life.end->at).at >= question.at;
}

void LeaseOracle::on_renewed(const LeaseQuestion& question, const etcdserverpb::LeaseKeepAliveResponse& response, base::Duration now) {
  if (response.id() != question.lease) return accuse(question, LeaseGuarantee::answered, "the response is about " + lease_text(response.id()));
  --open_renewals_[question.lease];
  if (const LeaseLife* const renewed = standing(question.lease)) told_[renewed->granted_at].renewed_at = now;
  if (response.ttl() <= 0) {
    ++counts_.lost;
    if (!was_absent(question.lease, question.committed)) return accuse(question, LeaseGuarantee::standing, "the member reported the lease as gone, but it exists");
    return reveal_end(question);
  }
  ++counts_.renewed;
  const std::vector<LeaseLife>& lives = log_.leases().lives(question.lease);
  const auto life = std::find_if(lives.rbegin(), lives.rend(), [&](const LeaseLife& one) { return one.granted_ttl == response.ttl() && may_be_renewed(one, question); });
  const std::string what = "the member renewed the lease for " + std::to_string(response.ttl()) + " s at " + seconds_text(now);
  if (lives.empty()) return accuse(question, LeaseGuarantee::standing, what + ", but it was never granted");
  if (life == lives.rend() && may_be_renewed(lives.back(), question)) {
    return accuse(question, LeaseGuarantee::answered, what + " instead of " + std::to_string(lives.back().granted_ttl));
  }
  if (life == lives.rend()) return accuse(question, LeaseGuarantee::over, what + ", but it had ended at " + seconds_text(committed(lives.back().end->at).at));
  tell(question, *life, response.ttl());
}

void LeaseOracle::on_sampled(const LeaseQuestion& question, bool has_asked_for_keys, const etcdserverpb::LeaseTimeToLiveResponse& response, base::Duration now) {
  ++counts_.looked;
  if (response.id() != question.lease) return accuse(question, LeaseGuarantee::answered, "the response is about " + lease_text(response.id()));
  if (response.ttl() == -1 && response.grantedttl() == 0) {
    if (!was_absent(question.lease, question.committed)) return accuse(question, LeaseGuarantee::standing, "the member reported the lease as gone, but it exists");
    return reveal_end(question);
  }
  const std::vector<LeaseLife>& lives = log_.leases().lives(question.lease);
  const auto may_stand = [&](const LeaseLife& one) { return !was_end_revealed(one, question); };
  const auto life = std::find_if(lives.rbegin(), lives.rend(), [&](const LeaseLife& one) { return one.granted_ttl == response.grantedttl() && may_stand(one); });
  const std::string remaining = std::to_string(response.ttl()) + " s of " + std::to_string(response.grantedttl());
  if (std::none_of(lives.begin(), lives.end(), may_stand)) {
    return accuse(question, LeaseGuarantee::standing, "the member reported the lease as alive, but an earlier response had reported it as gone");
  }
  if (life == lives.rend()) return accuse(question, LeaseGuarantee::shown, "the response reports a remaining TTL of " + remaining + ", but the lease was granted with a different TTL");
  const base::Duration most = time_of(life->granted_ttl) + rules_.election_timeout + rules_.spread;
  if (time_of(response.ttl()) > most) return accuse(question, LeaseGuarantee::shown, "the response reports too long a remaining TTL: " + remaining);
  if (response.ttl() < 0 && life->granted_at <= question.committed && now < told_[life->granted_at].good_until) {
    return accuse(question, LeaseGuarantee::shown, "the response reports a remaining TTL of " + remaining + ", but the lease had to last until " + seconds_text(told_[life->granted_at].good_until));
  }
  const std::set<std::string> keys(response.keys().begin(), response.keys().end());
  if (!has_asked_for_keys && !keys.empty()) return accuse(question, LeaseGuarantee::shown, "the response lists keys that the client did not request");
  if (has_asked_for_keys && !hung_together(question, keys)) {
    accuse(question, LeaseGuarantee::shown, std::to_string(keys.size()) + " keys are listed as attached to the lease, but that set was never attached during the request");
  }
}

bool LeaseOracle::hung_together(const LeaseQuestion& question, const std::set<std::string>& keys) const {
  for (std::int64_t revision = question.revealed; revision <= log_.model().revision(); ++revision) {
    std::size_t count = 0;
    bool is_same = true;
    log_.model().for_each(kAllKeys, kAllKeys, revision, [&](const ModelKeyValue& kv) {
      if (kv.lease != question.lease) return;
      ++count;
      is_same = is_same && keys.count(kv.key) > 0;
    });
    if (is_same && count == keys.size()) return true;
  }
  return false;
}

void LeaseOracle::on_listed(const LeaseQuestion& question, const etcdserverpb::LeaseLeasesResponse& response) {
  ++counts_.looked;
  std::set<std::int64_t> leases;
  for (const etcdserverpb::LeaseStatus& one : response.leases()) {
    if (!leases.insert(one.id()).second) return accuse(question, LeaseGuarantee::listed, lease_text(one.id()) + " is listed twice");
  }
  const std::int64_t revision = response.header().revision();
  if (stood_together(leases, revision)) return;
  accuse(question, LeaseGuarantee::listed, std::to_string(leases.size()) + " leases are listed at revision " + std::to_string(revision) + ", but that set of leases never existed at that revision");
}

// At some entry that leaves the store at this revision: a member answers from where it stands.
bool LeaseOracle::stood_together(const std::set<std::int64_t>& leases, std::int64_t revision) const {
  const auto stood = [&](base::LogIndex index) {
    return std::all_of(log_.leases().all().begin(), log_.leases().all().end(), [&](const auto& one) {
      return (log_.leases().find(one.first, index) != nullptr) == (leases.count(one.first) > 0);
    });
  };
  for (base::LogIndex index = last(); log_.position(index)->revision >= revision; index = base::LogIndex(index.value() - 1)) {
    if (log_.position(index)->revision == revision && stood(index)) return true;
    if (index == base::LogIndex()) break;
  }
  return false;
}

void LeaseOracle::on_revoked(const LeaseQuestion& question) {
  if (--unwanted_[question.lease] == 0) unwanted_.erase(question.lease);
  if (!was_absent(question.lease, question.committed)) return accuse(question, LeaseGuarantee::answered, "the member acknowledged the revocation, but the lease still exists");
  reveal_end(question);
}

void LeaseOracle::on_refused(const LeaseQuestion& question) {
  if (question.what == LeaseAsked::revoke && --unwanted_[question.lease] == 0) unwanted_.erase(question.lease);
}

// What may still happen is unknown, and stays so.
void LeaseOracle::on_error(const LeaseQuestion& question, const rpc::Status& status) {
  const ErrorMeaning meaning = strict_meaning_of(status);
  if (meaning == ErrorMeaning::unknown) return;
  on_refused(question);
  if (meaning == ErrorMeaning::refused || meaning == ErrorMeaning::forbidden) return;
  if (status == ::etcd::to_status(::etcd::ErrorId::corrupt) && log_.alarms().was_active(etcdserverpb::CORRUPT)) return;
  const bool is_gone = question.what == LeaseAsked::revoke && status.code == rpc::StatusCode::not_found;
  const bool is_taken = question.what == LeaseAsked::grant && question.lease != 0 && status.code == rpc::StatusCode::failed_precondition;
  if (!is_gone && !is_taken) return accuse(question, LeaseGuarantee::answered, "the member returned an error that is impossible for this request: " + rpc::to_text(status));
  if (is_gone && !was_absent(question.lease, question.committed)) return accuse(question, LeaseGuarantee::standing, "the member reported that the lease was not found, but it exists");
  if (is_gone) return reveal_end(question);
  const std::vector<LeaseLife>& lives = log_.leases().lives(question.lease);
  const bool was_there = !lives.empty() && (!lives.back().end || lives.back().end->at > question.committed);
  if (is_taken && !was_there) accuse(question, LeaseGuarantee::standing, "the member reported that the lease ID is taken, but it was free");
}

}  // namespace sim::etcd
