#include "sim/node/scenario/upgrades.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/node/command.h"
#include "sim/exemptions.h"
#include "sim/features.h"
#include "sim/node/checks/node_command.h"
#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

std::uint32_t Upgrades::start(std::uint32_t machine) {
  const bool is_mixed = !plan_.speaks_later.empty();
  const bool is_of_later = std::binary_search(plan_.speaks_later.begin(), plan_.speaks_later.end(), machine);
  const bool was_upgraded = understood_.count(machine) > 0 || level_ > levels_.oldest;
  const std::uint32_t understood = is_mixed && !is_of_later && !was_upgraded ? levels_.oldest : levels_.newest;
  if (understood_.contains(machine) && understood_[machine] < understood) findings_.on_feature(Feature::upgrade);
  understood_[machine] = understood;
  late_founders_.erase(machine);
  return understood;
}

bool Upgrades::is_too_old(std::uint32_t machine, const base::Error& error) const {
  return late_founders_.contains(machine) && error.detail.find(levels_.too_old) != std::string::npos;
}

void Upgrades::set_serving(std::uint32_t machine, bool is_serving) {
  if (is_serving) serving_.insert(machine);
  else serving_.erase(machine);
}

void Upgrades::on_founding_level() {
  std::uint32_t understanding_voters = 0;
  for (const auto& [machine, understood] : understood_) {
    if (understood < level_) late_founders_.insert(machine);
    else if (machine < voters_of(plan_)) ++understanding_voters;
  }
  if (understanding_voters >= quorum_of(voters_of(plan_))) return;
  findings_.safety(kName, "a new cluster has a feature level that no majority of its initial members supports");
}

void Upgrades::check_finished(const Roster& roster, base::Duration now) const {
  constexpr base::Duration kRaisedWithin = std::chrono::seconds(30);
  if (level_ == levels_.newest || now < std::max(plan_.faults_until, changed_at_) + kRaisedWithin) return;
  std::size_t upgraded = 0;
  for (const std::uint32_t machine : serving_) {
    const auto is_here = [&](const raft::Member& member) { return roster.is_started_for(machine, member.id); };
    const auto is_cut_off = [&](const Broken& broken) { return broken.member == machine && broken.ailment != Ailment::undialled; };
    const bool is_member = !configuration_ || std::any_of(configuration_->members.begin(), configuration_->members.end(), is_here);
    if (is_member && understood_.at(machine) == levels_.newest && std::none_of(plan_.broken.begin(), plan_.broken.end(), is_cut_off))
      ++upgraded;
  }
  if (upgraded < (configuration_ ? configuration_->members.size() : plan_.members)) return;
  findings_.report(VerdictKind::liveness, kName, "all members are upgraded, but the cluster has not adopted their version", {});
}

void Upgrades::on_committed(const base::Entry& entry, base::Duration now) {
  if (entry.kind == base::EntryKind::configuration) {
    if (base::Result<raft::Configuration> next = raft::decode_configuration(entry.bytes())) configuration_ = std::move(*next);
    changed_at_ = now;
  }
  const std::string_view command = command_of(entry);
  if (command.empty()) return;
  const auto [needed, raised] = levels_.use_of(command);
  if (raised) {
    level_ = std::max(level_, *raised);
    if (!is_founded_) on_founding_level();
  } else if (message_of(entry, node::kPublishCommand)) {
    is_founded_ = true;
  } else if (needed > level_) {
    findings_.safety(kName, entry_text(entry.id) + " needs a feature level that the cluster does not have");
  }
  for (const auto& [machine, understood] : understood_) {
    if (needed <= understood || late_founders_.contains(machine)) continue;
    if (plan_.spares > 0 && findings_.exempt(Exemption::level_with_membership)) continue;
    findings_.safety(kName, entry_text(entry.id) + " holds a command that " + member_name(machine) + " does not support");
  }
}

}  // namespace sim
