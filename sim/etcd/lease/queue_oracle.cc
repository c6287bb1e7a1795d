#include "sim/etcd/lease/queue_oracle.h"

#include <algorithm>
#include <utility>

#include "core/base/format.h"
#include "core/base/text.h"
#include "sim/exemptions.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

std::string at_revision(std::int64_t revision) { return " at revision " + std::to_string(revision); }

}  // namespace

bool QueueOracle::is_revision(const Question& question, std::int64_t revision, std::string_view what) {
  ++count_;
  if (revision >= question.floor && revision <= log_.model().revision()) return true;
  report_violation(question, std::string(what) + at_revision(revision) + ", but revision " + std::to_string(question.floor) +
                                 " was visible before the request; the newest is " + std::to_string(log_.model().revision()));
  return false;
}

const ModelKeyValue* QueueOracle::oldest(std::string_view name, std::int64_t revision) const {
  const std::string from = std::string(name) + "/";
  const std::string to = std::string(name) + "0";  // `0` is the character after `/`
  const ModelKeyValue* out = nullptr;
  log_.model().for_each(from, to, revision, [&out](const ModelKeyValue& kv) {
    if (out == nullptr || kv.create_revision < out->create_revision) out = &kv;
  });
  return out;
}

bool QueueOracle::was_so(const Question& question, const std::function<bool(std::int64_t revision)>& is_so) const {
  for (std::int64_t revision = question.floor; revision <= log_.model().revision(); ++revision) {
    if (is_so(revision)) return true;
  }
  return false;
}

// A key that is deleted with its lease keeps its place, because the member goes on waiting for the older keys.
QueueOracle::Place QueueOracle::place_of(const Question& question, std::string_view name, const std::string& key) const {
  Place place;
  std::int64_t created = 0;
  for (std::int64_t revision = std::max<std::int64_t>(question.floor, 1); revision <= log_.model().revision(); ++revision) {
    if (!place.is_queued) {
      const ModelKeyValue* const own = log_.model().find(key, revision);
      if (own == nullptr) continue;
      place.is_queued = true;
      created = own->create_revision;
    }
    const ModelKeyValue* const first = oldest(name, revision);
    if (first == nullptr || first->create_revision >= created) {
      place.first_since = commit_times_.of(revision);
      break;
    }
    place.has_waited = true;
  }
  return place;
}

std::optional<base::Duration> QueueOracle::news_since(const Question& question, std::string_view name,
                                                      const mvccpb::KeyValue& known) const {
  std::int64_t revision = log_.model().revision();
  const ModelKeyValue* const leader = oldest(name, revision);
  if (leader == nullptr || (leader->key == known.key() && leader->mod_revision == known.mod_revision())) return std::nullopt;
  while (revision > std::max<std::int64_t>(question.floor, 1) && oldest(name, revision - 1) == leader) --revision;
  return commit_times_.of(revision);
}

void QueueOracle::on_locked(const Question& question, std::string_view name, std::int64_t lease, const v3lockpb::LockResponse& response) {
  const std::int64_t revision = response.header().revision();
  if (!is_revision(question, revision, "the client acquired the lock")) return;
  if (place_of(question, name, response.key()).has_waited) ++woken_;
  const ModelKeyValue* const first = oldest(name, revision);
  if (first != nullptr && first->key == response.key() && first->lease == lease) return;
  report_violation(question, "the client acquired the lock" + at_revision(revision) + " with the key " + base::escaped(response.key()) +
                                 ", but " +
                                 (first == nullptr ? "the queue is empty" : "the first key in the queue is " + base::escaped(first->key)));
}

void QueueOracle::on_unlocked(const Question& question, const std::string& key, const v3lockpb::UnlockResponse& response) {
  const std::int64_t revision = response.header().revision();
  if (!is_revision(question, revision, "Unlock succeeded")) return;
  if (log_.model().find(key, revision) == nullptr) return;
  report_violation(question, "Unlock succeeded, but the key " + base::escaped(key) + " still exists" + at_revision(revision));
}

// The revision is that of the campaign's first step. An older key can never reappear.
void QueueOracle::on_elected(const Question& question, std::string_view name, std::int64_t lease,
                             const v3electionpb::CampaignResponse& response) {
  const std::int64_t revision = response.header().revision();
  if (!is_revision(question, revision, "the client was elected")) return;
  const v3electionpb::LeaderKey& leader = response.leader();
  if (place_of(question, name, leader.key()).has_waited) ++woken_;
  const ModelKeyValue* const own = log_.model().find(leader.key(), revision);
  const bool is_own = own != nullptr && own->create_revision == leader.rev() && own->lease == lease && leader.lease() == lease;
  if (!is_own || leader.name() != name) {
    return report_violation(question, "the client was elected with the key " + base::escaped(leader.key()) + " of revision " +
                                          std::to_string(leader.rev()) + ", which is not its own" + at_revision(revision));
  }
  const ModelKeyValue* const first = oldest(name, log_.model().revision());
  if (first == nullptr || first->create_revision >= leader.rev()) return;
  report_violation(question, "the client was elected, but " + base::escaped(first->key) +
                                 " has been ahead of it in the queue since revision " + std::to_string(first->create_revision));
}

void QueueOracle::on_led(const Question& question, std::string_view name, const v3electionpb::LeaderResponse& response) {
  const std::int64_t revision = response.header().revision();
  if (!is_revision(question, revision, "the member reported a leader")) return;
  const ModelKeyValue* const first = oldest(name, revision);
  const mvccpb::KeyValue& told = response.kv();
  const bool is_same = first != nullptr && first->key == told.key() && first->value == told.value() &&
                       first->create_revision == told.create_revision() && first->mod_revision == told.mod_revision() &&
                       first->lease == told.lease();
  if (is_same) return;
  report_violation(question, "the member reported " + base::escaped(told.key()) + " as leader" + at_revision(revision) +
                                 " with the value " + base::escaped(told.value()) + ", but " +
                                 (first == nullptr ? "there is no leader"
                                                   : base::escaped(first->key) + " leads with the value " + base::escaped(first->value)));
}

void QueueOracle::on_led_next(const Question& question, std::string_view name, const v3electionpb::LeaderResponse& before,
                              const v3electionpb::LeaderResponse& response) {
  if (!is_revision(question, response.header().revision(), "the member reported a leader")) return;
  const mvccpb::KeyValue& told = response.kv();
  const std::string what = "Observe reported " + base::escaped(told.key()) + " as leader with the value " + base::escaped(told.value());
  const auto is_so = [&](std::int64_t revision) {
    const ModelKeyValue* const first = revision <= response.header().revision() ? oldest(name, revision) : nullptr;
    return first != nullptr && first->key == told.key() && first->value == told.value() && first->mod_revision == told.mod_revision();
  };
  if (!was_so(question, is_so)) return report_violation(question, what + ", which was never true since the request");
  const std::pair place(told.create_revision(), told.mod_revision());
  const std::pair place_before(before.kv().create_revision(), before.kv().mod_revision());
  if (place < place_before) return report_violation(question, what + ", which is older than the previous notification");
  // An observer that a compaction overtakes restarts with the current leader.
  if (place != place_before) return;
  if (log_.model().compacted() > told.mod_revision() && findings_.exempt(Exemption::leader_observed_twice)) return;
  report_violation(question, what + " twice");
}

void QueueOracle::on_proclaimed(const Question& question, const v3electionpb::ProclaimRequest& request,
                                const v3electionpb::ProclaimResponse& response) {
  const std::int64_t revision = response.header().revision();
  if (!is_revision(question, revision, "Proclaim succeeded")) return;
  const ModelKeyValue* const own = log_.model().find(request.leader().key(), revision);
  const bool is_so =
      own != nullptr && own->value == request.value() && own->mod_revision == revision && own->create_revision == request.leader().rev();
  if (is_so) return;
  report_violation(question, "Proclaim succeeded with the value " + base::escaped(request.value()) + at_revision(revision) +
                                 ", but the key does not have that value at that revision");
}

void QueueOracle::on_resigned(const Question& question, const v3electionpb::LeaderKey& leader,
                              const v3electionpb::ResignResponse& response) {
  const std::int64_t revision = response.header().revision();
  if (!is_revision(question, revision, "Resign succeeded")) return;
  const ModelKeyValue* const own = log_.model().find(leader.key(), revision);
  if (own == nullptr || own->create_revision != leader.rev()) return;
  report_violation(question, "Resign succeeded, but the key " + base::escaped(leader.key()) + " still exists" + at_revision(revision));
}

void QueueOracle::on_no_leader(const Question& question, std::string_view name) {
  ++count_;
  if (was_so(question, [&](std::int64_t revision) { return oldest(name, revision) == nullptr; })) return;
  report_violation(question, "the member reported no leader, but the election had a leader throughout the request");
}

void QueueOracle::on_not_leader(const Question& question, const v3electionpb::LeaderKey& leader) {
  ++count_;
  const auto is_gone = [&](std::int64_t revision) {
    const ModelKeyValue* const own = log_.model().find(leader.key(), revision);
    return own == nullptr || own->create_revision != leader.rev();
  };
  if (!was_so(question, is_gone))
    report_violation(question, "the member reported that the client is not the leader, but its key existed throughout the request");
}

void QueueOracle::report_violation(const Question& question, const std::string& what) {
  findings_.safety(kName, base::format("client {}, line {}: {}", question.by.client, question.by.number, what),
                   Subject{question.by, {}, {}});
}

}  // namespace sim::etcd
