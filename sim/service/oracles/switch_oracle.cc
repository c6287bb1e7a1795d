#include "sim/service/oracles/switch_oracle.h"

#include <variant>

#include "core/node/level_list.h"
#include "core/replica/command.h"
#include "core/service/command.h"
#include "core/service/outcome.h"

namespace sim::service::inline lockstep_internal {

namespace {

bool needs_evaluation(const io::Appended& entry) {
  if (entry.kind != base::EntryKind::command) return false;
  const base::Result<replica::DecodedCommand> command = replica::decode_command(entry.bytes);
  return command && ::service::is_service_command(command->bytes) && !::service::has_outcome(command->bytes);
}

}  // namespace

void SwitchOracle::on_committed(base::LogIndex index, node::Level level) {
  if (!switch_ && level >= node::Level::release_0_7) switch_ = index;
}

void SwitchOracle::on_event(std::string_view name, const io::Event& event) {
  Member& member = members_[std::string(name)];
  if (const auto* const recovered = std::get_if<io::Recovered>(&event)) on_recovered(member, *recovered);
  if (const auto* const durable = std::get_if<io::StoreDurable>(&event)) member.durable = durable->mark.applied;
  if (const auto* const part = std::get_if<io::PartTaken>(&event)) member.leader = part->leader;

  const auto* const appended = std::get_if<io::Appended>(&event);
  if (appended == nullptr || !member.switched_before.contains(member.leader) || !needs_evaluation(*appended)) return;
  findings_.safety(kName, "member " + std::string(name) + " joined after the switch to outcomes, but got an entry without one",
                   {.member = std::string(name), .index = appended->id.index});
}

void SwitchOracle::on_recovered(Member& member, const io::Recovered& recovered) {
  member = {.id = recovered.self, .leader = {}, .durable = recovered.store.applied, .switched_before = {}};
  for (auto& [name, other] : members_) {
    // A repair may have taken this member's store back.
    if (!switch_ || member.durable < *switch_) other.switched_before.erase(member.id);
    if (switch_ && recovered.last.index == base::LogIndex() && other.durable >= *switch_) member.switched_before.insert(other.id);
  }
  if (!member.switched_before.empty()) ++counts_["joins_after_the_switch"];
}

}  // namespace sim::service
