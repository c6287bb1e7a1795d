#include "sim/node/scenario/upgrades.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/node/command.h"
#include "sim/node/checks/node_command.h"
#include "sim/report/words.h"

namespace sim {

std::uint32_t Upgrades::start(std::uint32_t machine) {
  const bool is_mixed = !plan_.speaks_later.empty();
  const bool is_of_later = std::binary_search(plan_.speaks_later.begin(), plan_.speaks_later.end(), machine);
  const bool was_upgraded = understood_.count(machine) > 0 || level_ > levels_.oldest;
  const std::uint32_t understood = is_mixed && !is_of_later && !was_upgraded ? levels_.oldest : levels_.newest;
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

void Upgrades::on_committed(const base::Entry& entry) {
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
  if (plan_.spares > 0) return;  // some of them may have left the cluster
  for (const auto& [machine, understood] : understood_) {
    if (needed <= understood || late_founders_.contains(machine)) continue;
    findings_.safety(kName, entry_text(entry.id) + " holds a command that " + member_name(machine) + " does not support");
  }
}

}  // namespace sim
