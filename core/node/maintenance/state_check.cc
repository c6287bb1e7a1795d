#include "core/node/maintenance/state_check.h"

#include <memory>
#include <optional>
#include <set>

#include "core/api/checks.pb.h"
#include "core/node/forwarding/paths.h"
#include "core/node/maintenance/state_comparison.h"
#include "core/node/parse.h"
#include "core/node/request/running_application.h"

namespace node {

namespace {

// Retry a few times, because lagging members may catch up and silent ones may respond.
constexpr int kUndecidedMax = 3;

}  // namespace

std::string state_hashes_message(const Machine& machine) {
  lockstep::records::StateMarks message;
  message.set_cluster_id(machine.cluster().value());
  message.set_member_id(machine.member().value());
  for (const auto& [index, state] : machine.state_marks().all()) {
    lockstep::records::StateMark& mark = *message.add_marks();
    mark.set_index(index.value());
    mark.set_high(state.high);
    mark.set_low(state.low);
  }
  return message.SerializeAsString();
}

StateCheck::StateCheck(Context& context) : LeaderCheck(context, context.tuning.state_check_interval) {}

void StateCheck::begin_check() {
  if (group_size() == 1) return over();
  ask(kPeerStatePath, {});
}

void StateCheck::on_answers(const std::vector<PeerResponse>& answers) {
  over();
  const base::MemberId self = context_.replica.identity().member;
  MemberStates states;
  states[self] = context_.machine.state_marks().all();
  for (const PeerResponse& one : answers) {
    lockstep::records::StateMarks message;
    if (!one.answer || !parse(message, *one.answer)) continue;
    // A different member may be listening at that address by now.
    if (message.cluster_id() != context_.replica.identity().cluster.value() || message.member_id() != one.member.value()) continue;
    for (const lockstep::records::StateMark& mark : message.marks()) {
      states[one.member][base::LogIndex(mark.index())] = {mark.high(), mark.low()};
    }
  }
  std::set<base::MemberId> known;
  for (const auto& [alarm, stored] : context_.machine.alarms().all()) {
    if (alarm.first == etcdserverpb::CORRUPT) known.insert(alarm.second);
  }
  const std::optional<StateDifference> difference =
      recorded_difference(context_.world.random.replay_hook(), find_difference(states, group_size(), known));
  context_.world.observer.log(io::Level::debug, "compared state hashes", {{"members", static_cast<std::int64_t>(states.size())}});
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
  alarm_.raise(difference->member);
  context_.application->on_state_difference(difference->member, last_equal_index(states, known));
}

}  // namespace node
