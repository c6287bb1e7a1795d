#include "core/node/maintenance/state_check.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>

#include "core/api/checks.pb.h"
#include "core/node/forwarding/paths.h"
#include "core/node/maintenance/state_comparison.h"
#include "core/node/parse.h"
#include "core/node/request/running_application.h"

namespace node::inline lockstep_internal {

namespace {

// Retry a few times, because lagging members may catch up and silent ones may respond.
constexpr int kUndecidedMax = 3;

}  // namespace

lockstep::records::StateMarks state_hashes(const Context& context) {
  const Machine& machine = context.machine;
  lockstep::records::StateMarks message;
  message.set_cluster_id(machine.cluster().value());
  message.set_member_id(machine.member().value());
  message.set_copied_at(machine.copied_at().value());
  std::map<base::LogIndex, base::Hash128> hashes = machine.reported_hashes();
  // A member that has applied nothing since its start or its snapshot remembers no other hash.
  if (hashes.empty() && !machine.is_within_entry()) hashes[machine.applied()] = machine.state_hash();
  for (const auto& [index, state] : hashes) {
    lockstep::records::StateMark& mark = *message.add_marks();
    mark.set_index(index.value());
    mark.set_high(state.high);
    mark.set_low(state.low);
  }
  if (context.repairs == nullptr || context.config.self_repair == RepairMode::off) return message;
  message.set_store_generation(context.replica.store_generation().value());
  message.set_build(context.world.random.replay_hook().text(context.config.build));  // another program may replay it
  message.set_may_repair(context.repairs->may_repair());
  message.set_has_diverged_recently(context.repairs->has_diverged_recently());
  return message;
}

std::map<base::LogIndex, base::Hash128> hashes_of(const lockstep::records::StateMarks& message) {
  std::map<base::LogIndex, base::Hash128> hashes;
  for (const lockstep::records::StateMark& mark : message.marks()) hashes[base::LogIndex(mark.index())] = {mark.high(), mark.low()};
  return hashes;
}

StateCheck::StateCheck(Context& context) : LeaderCheck(context, context.tuning.state_check_interval) {}

void StateCheck::begin_check() {
  if (group_size() == 1 || fencing_ != base::MemberId::none) return over();
  send_to_members(kPeerStatePath, {});
}

void StateCheck::on_answers(const std::vector<PeerResponse>& answers) {
  over();
  const base::MemberId self = context_.replica.identity().member;
  MemberStates states;
  Reports reports = {{self, state_hashes(context_)}};
  states[self] = hashes_of(reports[self]);
  for (const PeerResponse& one : answers) {
    lockstep::records::StateMarks message;
    if (!one.answer || !parse(message, *one.answer)) continue;
    // A different member may be listening at that address by now.
    if (message.cluster_id() != context_.replica.identity().cluster.value() || message.member_id() != one.member.value()) continue;
    if (!message.marks().empty()) states[one.member] = hashes_of(message);
    reports[one.member] = std::move(message);
  }
  std::set<base::MemberId> learners;
  for (const raft::Member& member : context_.replica.configuration().members) {
    if (member.is_learner) learners.insert(member.id);
  }
  std::set<base::MemberId> known;
  for (const auto& [alarm, stored] : context_.machine.alarms().all()) {
    if (alarm.first == etcdserverpb::CORRUPT) known.insert(alarm.second);
  }
  CopiedStates copies;
  for (const auto& [sender, report] : reports) copies[sender] = base::LogIndex(report.copied_at());
  const std::optional<StateDifference> difference =
      recorded_difference(context_.world.random.replay_hook(), find_difference(states, group_size(), known, learners, copies));
  context_.world.observer.log(io::Level::debug, "compared state hashes", {{"members", static_cast<std::int64_t>(states.size())}});
  const base::LogIndex recent = applied_before_ != base::LogIndex() ? applied_before_ : context_.machine.applied();
  const auto has_caught_up = [recent](const auto& one) { return one.second.lower_bound(recent) != one.second.end(); };
  context_.are_states_equal = !difference && states.size() == answers.size() + 1 && std::ranges::all_of(states, has_caught_up);
  if (!difference && known.contains(self)) hand_over(states);
  applied_before_ = context_.machine.applied();
  if (!difference || (difference->member == base::MemberId::none && known.count(base::MemberId::none) > 0)) {
    undecided_count_ = 0;
    return;
  }
  const std::string index = to_text(difference->index);
  const std::string member = to_text(difference->member);
  context_.world.observer.log(io::Level::error, "members have different states after the same log entry",
                              {{"log-index", std::string_view(index)},
                               {"states", std::string_view(difference->states)},
                               {"member-in-minority", std::string_view(difference->member == base::MemberId::none ? "unknown" : member)}});
  if (!difference->is_certain && ++undecided_count_ < kUndecidedMax) return;
  undecided_count_ = 0;
  const base::LogIndex agreed(context_.world.random.replay_hook().number(last_equal_index(states, known).value()));
  // A member that has settled an undecided difference may have a copy of either side, and may have restarted since.
  if (known.contains(base::MemberId::none) || !repair(*difference, reports, agreed)) alarm_.raise(difference->member, agreed);
}

// Members that lag may be waiting for this leader's snapshot, so a majority must have caught up without it.
void StateCheck::hand_over(const MemberStates& states) {
  const raft::Configuration& configuration = context_.replica.configuration();
  std::vector<base::MemberId> sound;
  for (const auto& [member, hashes] : states) {
    const bool has_caught_up = applied_before_ != base::LogIndex() && hashes.lower_bound(applied_before_) != hashes.end();
    if (has_caught_up && configuration.is_voter(member) && !has_corrupt_alarm(context_.machine, member)) sound.push_back(member);
  }
  if (2 * sound.size() <= configuration.voter_count()) return;

  context_.world.observer.log(io::Level::warn, "this member has a CORRUPT alarm; transferring leadership",
                              {{"transferee-member-id", to_text(sound.front())}});
  context_.replica.transfer_leadership(sound.front());
}

// A divergence comes from a bug or from bad memory, and the majority may be the one that is wrong. So only an isolated case is repaired.
bool StateCheck::repair(const StateDifference& difference, const Reports& reports, base::LogIndex agreed) {
  const auto named = reports.find(difference.member);
  if (named == reports.end() || !named->second.may_repair() || context_.config.self_repair == RepairMode::off) return false;
  if (context_.is_below_floor()) return false;
  // A fenced member does not respond, so this leader remembers it.
  const base::Instant now = context_.world.clock.now();
  if (repaired_ != base::MemberId::none && now - repaired_at_ < std::chrono::hours(24)) return false;
  for (const auto& [member, report] : reports) {
    if (report.build() != named->second.build() || report.has_diverged_recently()) return false;
  }
  repaired_ = difference.member;
  repaired_at_ = now;
  fencing_ = difference.member;
  agreed_ = agreed;
  fence_.set_cluster_id(named->second.cluster_id());
  fence_.set_member_id(named->second.member_id());
  fence_.set_store_generation(named->second.store_generation());
  fence_.set_reason("the store differs from that of a majority of the voters at log index " + to_text(difference.index));
  alarm_.announce_repair(fencing_, base::StoreGeneration(fence_.store_generation()), agreed_, [this] {
    if (fencing_ != base::MemberId::none && !std::exchange(is_fence_due_, true)) context_.loop.at_end_of_turn(hook_);
  });
  return true;
}

// The notice has ended, and the member that it names must now stop serving.
void StateCheck::on_end_of_turn() {
  is_fence_due_ = false;
  if (fencing_ == context_.replica.identity().member) {
    fencing_ = base::MemberId::none;
    return context_.repairs->fence_diverged(fence_.reason());
  }
  notice_.begin(peers_of(context_.replica.configuration(), base::MemberId::none)[fencing_], kPeerFencePath, fence_.SerializeAsString(),
                std::chrono::seconds(5));
}

void StateCheck::on_damage_reported(bool is_confirmed) {
  const base::MemberId member = std::exchange(fencing_, base::MemberId::none);
  if (!is_confirmed) return alarm_.raise(member, agreed_);
  alarm_.announce_repair(member, base::StoreGeneration(fence_.store_generation()), agreed_, [] {});
}

void StateCheck::break_off() {
  context_.are_states_equal = false;
  undecided_count_ = 0;
  applied_before_ = {};
  notice_.stop();
  hook_.cancel();
  is_fence_due_ = false;
  if (std::exchange(fencing_, base::MemberId::none) != base::MemberId::none) repaired_ = {};
}

}  // namespace node
