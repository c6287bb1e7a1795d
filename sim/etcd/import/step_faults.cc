#include "sim/etcd/import/step_faults.h"

#include <algorithm>
#include <string>
#include <vector>

#include "io/sim/decisions.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::uint64_t kStepsMax = 64;  // more than the source needs for an undo and an import

bool is_target(StepDamage damage, const std::string& path) {
  switch (damage) {
    case StepDamage::none: return false;
    case StepDamage::etcd_wal: return path.ends_with(".wal");
    case StepDamage::own_store: return path.starts_with("store-");
    case StepDamage::own_wal: return path.starts_with("wal/") && path.ends_with(".log");
  }
  return false;
}

}  // namespace

void StepFaults::on_start(io::sim::Node& node, std::uint32_t member) {
  // Otherwise the disk is still full when this process undoes the import.
  if (full_member_ != member || node.host().decisions().below("import-frees-space", {member, node.incarnation()}, 2) == 0) return;
  node.disk_faults().is_full = false;
  full_member_.reset();
}

base::Status StepFaults::before_step(io::sim::Node& node, std::uint32_t member, std::uint64_t step) {
  if (node.host().now().since_start() >= plan_.faults_until) return {};
  io::sim::Decisions& decisions = node.host().decisions();
  if (step >= decisions.below("import-damage-step", {member}, kStepsMax)) damage_once(node, member);
  if (size_of(plan_, kStepFaults) == 0) return {};
  const std::uint64_t first_faulty = decisions.below("import-fault-step", {member, node.incarnation()}, kStepsMax);
  if (step < first_faulty) return {};
  count_ += step == first_faulty ? 1 : 0;
  // All later steps fail too, so the import cannot undo its work, as if it had been killed here.
  if (decisions.below("import-fault-is-error", {member, node.incarnation()}, 2) == 0)
    return base::fail(base::Code::io, "the disk has failed");
  if (step == first_faulty && !full_member_) {
    node.disk_faults().is_full = true;
    full_member_ = member;
  }
  return {};
}

// Few steps lie between the comparison of etcd's database and its conversion, so a drawn step would rarely be one of them.
void StepFaults::on_switch(io::sim::Node& node, std::uint32_t member) {
  if (etcd_.diverged && node.host().decisions().below("import-damages-at-switch", {}, 3) > 0) damage_once(node, member);
}

void StepFaults::damage_once(io::sim::Node& node, std::uint32_t member) {
  if (has_damaged_) return;
  has_damaged_ = damage(node, member);
  count_ += has_damaged_ ? 1 : 0;
}

bool StepFaults::damage(io::sim::Node& node, std::uint32_t member) {
  const std::optional<DivergedMember>& diverged = etcd_.diverged;
  if (diverged) {
    return diverged->kind == EtcdDivergence::changes_later && diverged->member == member &&
           node.rot_at(diverged->path, diverged->offset, 0);
  }
  const auto kind = static_cast<StepDamage>(size_of(plan_, kStepDamage));
  io::sim::Decisions& decisions = node.host().decisions();
  // Only the source has a store.
  if (kind == StepDamage::none || (kind != StepDamage::own_store && member != decisions.below("import-damaged-member", {}, plan_.members)))
    return false;
  std::vector<io::sim::FileStanding> files = node.files();
  std::erase_if(files,
                [kind](const io::sim::FileStanding& file) { return !file.is_there || file.size == 0 || !is_target(kind, file.path); });
  if (files.empty()) return false;
  const io::sim::FileStanding& file = files[decisions.below("import-damaged-file", {}, files.size())];
  // Most of a WAL file is unused.
  constexpr std::uint64_t kUsedWalBytes = 2048;
  const std::uint64_t used = kind == StepDamage::own_store ? file.size : std::min(file.size, kUsedWalBytes);
  const std::uint64_t bit = decisions.below("import-damaged-bit", {}, 8 * used);
  oracle_.on_file_damaged();
  return node.rot_at(file.path, bit / 8, static_cast<unsigned>(bit % 8));
}

}  // namespace sim::etcd
