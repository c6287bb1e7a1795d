#include "sim/etcd/scenario/upgrades.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/api/level.pb.h"
#include "core/etcd/command.h"
#include "core/replica/command.h"
#include "sim/report/words.h"

namespace sim::etcd {

::etcd::Level Upgrades::start(std::uint32_t machine) {
  const bool is_mixed = !plan_.speaks_later.empty();
  const bool is_of_later = std::binary_search(plan_.speaks_later.begin(), plan_.speaks_later.end(), machine);
  const bool is_upgraded = understood_.count(machine) > 0 || level_ > ::etcd::Level::first;
  const ::etcd::Level understood = is_mixed && !is_of_later && !is_upgraded ? ::etcd::Level::first : ::etcd::kNewestLevel;
  understood_[machine] = understood;
  late_founders_.erase(machine);
  return understood;
}

void Upgrades::on_founding_level() {
  std::uint32_t understanding_voters = 0;
  for (const auto& [machine, understood] : understood_) {
    if (understood < level_) late_founders_.insert(machine);
    else if (machine < voters_of(plan_)) ++understanding_voters;
  }
  if (understanding_voters >= quorum_of(voters_of(plan_))) return;
  findings_.safety("level", "a new cluster has a feature level that no majority of its initial members supports");
}

void Upgrades::on_committed(const base::Entry& entry) {
  if (entry.kind != base::EntryKind::command) return;
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  const std::optional<::etcd::CommandView> command = record ? ::etcd::decode_command(record->bytes) : std::nullopt;
  if (!command) return;  // the KV oracle reports this
  const ::etcd::Level needed = ::etcd::level_of(command->kind);
  if (command->kind == ::etcd::CommandKind::raise_level) {
    lockstep::FeatureLevel raised;
    if (raised.ParseFromArray(command->message.data(), static_cast<int>(command->message.size()))) {
      level_ = std::max(level_, ::etcd::Level{raised.level()});
    }
    if (!is_founded_) on_founding_level();
  } else if (command->kind == ::etcd::CommandKind::publish_member) {
    is_founded_ = true;
  } else if (needed > level_) {
    findings_.safety("level", entry_text(entry.id) + " needs a feature level that the cluster does not have");
  }
  if (plan_.spares > 0) return;  // some of them may have left the cluster
  for (const auto& [machine, understood] : understood_) {
    if (needed <= understood || is_late_founder(machine)) continue;
    findings_.safety("level", entry_text(entry.id) + " holds a command that " + member_name(machine) + " does not support");
  }
}

}  // namespace sim::etcd
