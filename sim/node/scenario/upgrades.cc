#include "sim/node/scenario/upgrades.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/api/level.pb.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "sim/exemptions.h"
#include "sim/features.h"
#include "sim/node/checks/node_command.h"
#include "sim/node/sizes/sizes.h"
#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

std::uint32_t previous_level() { return node::to_number(node::kNewestLevel) - 1; }

node::Level Upgrades::lowest_floor() const {
  const bool has_mixed_builds = levels_.are_feature_levels && !plan_.speaks_later.empty();
  const std::uint64_t oldest = size_or(plan_, kOldLevelSize, has_mixed_builds ? levels_.oldest : node::to_number(node::kNewestLevel));
  return std::min(node::kFloorLevel, node::Level{static_cast<std::uint32_t>(oldest)});
}

bool Upgrades::installs_old_build(std::uint32_t machine, base::Duration now) const {
  if (size_or(plan_, kOldLevelSize, 0) == 0) {
    const bool is_of_later = std::binary_search(plan_.speaks_later.begin(), plan_.speaks_later.end(), machine);
    return !plan_.speaks_later.empty() && !is_of_later && !understood_.contains(machine) && level_ <= levels_.oldest;
  }
  const auto is_past = [&](std::string_view size) { return now >= std::chrono::milliseconds(size_or(plan_, size, UINT32_MAX)); };
  return !forbids_old_build_ && !is_past(kUpgradeAtSize) && (!is_past(kTrialAtSize) || is_past(kRollbackAtSize));
}

Build Upgrades::start(std::uint32_t machine, base::Duration now) {
  const bool is_old = installs_old_build(machine, now);
  const auto old_level = static_cast<std::uint32_t>(size_or(plan_, kOldLevelSize, 0));
  Build build{is_old ? levels_.oldest : levels_.newest, is_old && old_level > 0 ? node::Level{old_level} : node::kNewestLevel};
  if (levels_.are_feature_levels && old_level > 0) build.level = node::to_number(build.feature_level);
  else if (levels_.are_feature_levels) build.feature_level = node::Level{build.level};
  build.floor = !is_old && size_or(plan_, kOldClusterSize, 0) > 0 ? node::kFloorLevel : lowest_floor();
  floors_[machine] = build.floor;

  const bool is_other_build = is_old_.contains(machine) && is_old_[machine] != is_old && (old_level > 0 || levels_.oldest < levels_.newest);
  if (is_other_build) findings_.on_feature(is_old ? Feature::rollback : Feature::upgrade);
  if (!is_old) late_founders_.erase(machine);
  else if (is_other_build || (old_level > 0 && plan_.spares > 0)) late_founders_.insert(machine);
  is_old_[machine] = is_old;
  understood_[machine] = build.level;
  return build;
}

std::vector<std::uint32_t> Upgrades::left_behind() const {
  std::vector<std::uint32_t> old;
  for (const auto& [machine, is_old] : is_old_) {
    if (is_old) old.push_back(machine);
  }
  return size_or(plan_, kOldClusterSize, 0) > 0 && old.size() < is_old_.size() ? old : std::vector<std::uint32_t>();
}

bool Upgrades::is_too_old(std::uint32_t machine, const base::Error& error) const {
  const auto says = [&error](std::string_view text) { return error.detail.find(text) != std::string::npos; };
  return late_founders_.contains(machine) && (says(levels_.too_old) || says("use the version that wrote it"));
}

void Upgrades::set_serving(std::uint32_t machine, bool is_serving) {
  if (is_serving && feature_level_ < floors_.at(machine))
    findings_.safety(kName, member_name(machine) + " serves clients below the lowest feature level of its build");
  if (is_serving) serving_.insert(machine);
  else serving_.erase(machine);
}

void Upgrades::on_founding_level(std::uint32_t level) {
  std::uint32_t understanding_voters = 0;
  for (const auto& [machine, understood] : understood_) {
    if (understood < level) late_founders_.insert(machine);
    else if (machine < voters_of(plan_)) ++understanding_voters;
  }
  if (understanding_voters >= quorum_of(voters_of(plan_))) return;
  findings_.safety(kName, "a new cluster has a feature level that no majority of its initial members supports");
}

bool Upgrades::is_member(const Roster& roster, std::uint32_t machine) const {
  const auto is_here = [&](const raft::Member& member) { return roster.is_started_for(machine, member.id); };
  return !configuration_ || std::any_of(configuration_->members.begin(), configuration_->members.end(), is_here);
}

void Upgrades::check_finished(const Roster& roster, base::Duration now) const {
  constexpr base::Duration kRaisedWithin = std::chrono::seconds(30);
  if (level_ == levels_.newest) return;
  if (now < std::max(plan_.faults_until, changed_at_) + kRaisedWithin && findings_.exempt(Exemption::upgrade_not_due)) return;
  std::size_t upgraded = 0;
  for (const std::uint32_t machine : serving_) {
    const auto is_cut_off = [&](const Broken& broken) { return broken.member == machine && broken.ailment != Ailment::undialled; };
    if (is_member(roster, machine) && understood_.at(machine) == levels_.newest &&
        std::none_of(plan_.broken.begin(), plan_.broken.end(), is_cut_off))
      ++upgraded;
  }
  if (upgraded < (configuration_ ? configuration_->members.size() : plan_.members)) return;
  findings_.report(VerdictKind::liveness, kName, "all members are upgraded, but the cluster has not adopted their version", {});
}

void Upgrades::on_committed(const base::Entry& entry, const Roster& roster, base::Duration now) {
  if (entry.kind == base::EntryKind::configuration) {
    if (base::Result<raft::Configuration> next = raft::decode_configuration(entry.bytes())) configuration_ = std::move(*next);
    changed_at_ = now;
  }
  const std::string_view command = command_of(entry);
  if (command.empty()) return;
  const auto [needed, raised, target] = levels_.use_of(command);
  const bool must_allow_old_build = is_founded_ && !is_finalized_ && !forbids_old_build_;
  lockstep::FeatureLevel features;
  if (const auto raise = message_of(entry, node::kRaiseLevelCommand); raise && node::parse(features, *raise)) {
    feature_level_ = std::max(feature_level_, node::Level{features.level()});
    const std::uint64_t old_level = size_or(plan_, kOldLevelSize, 0);
    forbids_old_build_ = forbids_old_build_ || (old_level > 0 && features.level() > old_level);
    for (const auto& [machine, is_old] : is_old_) {
      if (!levels_.are_feature_levels && !is_founded_ && is_old && size_or(plan_, kOldLevelSize, 0) > 0) late_founders_.insert(machine);
      // An old cluster rises without the members that are down.
      if (is_old && !serving_.contains(machine) && size_or(plan_, kOldClusterSize, 0) > 0) late_founders_.insert(machine);
    }
  }
  if (raised) {
    forbids_old_build_ = forbids_old_build_ || (!levels_.are_feature_levels && std::max(*raised, target) > levels_.oldest);
    level_ = std::max(level_, *raised);
    if (!is_founded_) on_founding_level(std::max(*raised, target));
  } else if (message_of(entry, node::kPublishCommand)) {
    is_founded_ = true;
  } else if (needed > level_) {
    findings_.safety(kName, entry_text(entry.id) + " needs a feature level that the cluster does not have");
  }
  if (must_allow_old_build && forbids_old_build_)
    findings_.safety(kName, entry_text(entry.id) + " makes the upgrade irreversible before an operator has finalized it");
  for (const auto& [machine, understood] : understood_) {
    if (needed <= understood || (late_founders_.contains(machine) && findings_.exempt(Exemption::late_founder_upgraded))) continue;
    const bool may_be_outside = !serving_.contains(machine) || !is_member(roster, machine);
    if (plan_.spares > 0 && may_be_outside && findings_.exempt(Exemption::level_with_membership)) continue;
    findings_.safety(kName, entry_text(entry.id) + " holds a command that " + member_name(machine) + " does not support");
  }
}

}  // namespace sim
