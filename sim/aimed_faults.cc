#include "sim/aimed_faults.h"

#include <utility>
#include <variant>

#include "core/base/overloaded.h"
#include "core/replica/command.h"
#include "sim/plan/second_faults.h"

namespace sim::inline lockstep_internal {

namespace {

// A command's first byte is its kind.
std::string name_of_appended(const io::Appended& appended) {
  if (appended.kind == base::EntryKind::configuration) return "appended_configuration";
  const base::Result<replica::DecodedCommand> command = replica::decode_command(appended.bytes);
  if (appended.kind != base::EntryKind::command || !command || command->bytes.empty()) return "appended_empty";
  return "appended_command_" + std::to_string(static_cast<unsigned char>(command->bytes.front()));
}

std::string name_of_role(const io::PartTaken& taken) {
  if (taken.part == io::Part::follower) return taken.leader == base::MemberId::none ? "lost_leader" : "found_leader";
  return taken.part == io::Part::leader ? "became_leader" : "became_candidate";
}

}  // namespace

std::string event_name(const io::Event& event) {
  using Name = std::string;
  return std::visit(
      base::Overloaded{[](const io::Appended& one) { return name_of_appended(one); },
                       [](const io::PartTaken& one) { return name_of_role(one); },
                       [](const io::WroteEntries&) -> Name { return "wrote_entries"; },
                       [](const io::WroteVote&) -> Name { return "wrote_vote"; },
                       [](const io::WroteStart& one) -> Name { return one.is_reset ? "wrote_snapshot" : "wrote_log_start"; },
                       [](const io::LogSynced&) -> Name { return "log_synced"; },
                       [](const io::Committed&) -> Name { return "committed"; },
                       [](const io::VoteGiven&) -> Name { return "vote_given"; },
                       [](const io::Applied&) -> Name { return "applied"; },
                       [](const io::StoreDurable&) -> Name { return "store_durable"; },
                       [](const io::Recovered&) -> Name { return "recovered"; },
                       [](const io::LogTruncated&) -> Name { return "log_truncated"; },
                       [](const io::LogReplaced&) -> Name { return "log_replaced"; },
                       [](const io::Installed&) -> Name { return "installed"; },
                       [](const io::AppendAnswered& one) -> Name { return one.is_accepted ? "append_accepted" : "append_rejected"; },
                       [](const io::SnapshotBegun&) -> Name { return "snapshot_begun"; },
                       [](const io::SnapshotEnded&) -> Name { return "snapshot_ended"; },
                       [](const io::Forwarding& one) -> Name { return one.step == io::Forwarding::Step::sent ? "forwarded" : ""; },
                       [](const io::SnapshotRefused&) { return Name(); },
                       [](const io::InvalidMessage&) { return Name(); },
                       [](const io::Stopped&) { return Name(); }},
      event);
}

AimedFaults::AimedFaults(const Plan& plan) {
  for (const Action& action : plan.actions) {
    if (is_second_fault(action)) second_faults_.emplace(action.aim->event.substr(kSecondFaultPrefix.size()), SecondFault{&action});
    else if (action.aim) waiting_.push_back(&action);
  }
}

void AimedFaults::on_event(std::uint32_t member, std::string_view name) {
  if (name.empty()) return;
  for (auto one = second_faults_.lower_bound(name); one != second_faults_.end() && one->first == name; ++one) {
    SecondFault& fault = one->second;
    if (++fault.occurrences == fault.action->aim->occurrence) due_second_faults_.push_back({fault.action, member});
  }
  auto count = counts_.find(name);
  if (count == counts_.end()) count = counts_.emplace(name, 0).first;
  ++count->second;
  if (waiting_.empty()) return;
  const std::optional<Aim>& aim = waiting_.front()->aim;
  if (aim && aim->event == name && aim->occurrence == count->second) source_ = member;
}

std::vector<AimedFaults::Due> AimedFaults::take_due_second_faults() { return std::exchange(due_second_faults_, {}); }

std::optional<AimedFaults::Due> AimedFaults::take_due() {
  if (!source_) return std::nullopt;
  const Due due{waiting_.front(), *source_};
  source_.reset();
  waiting_.pop_front();
  has_struck_ = true;
  counts_.clear();
  return due;
}

}  // namespace sim
