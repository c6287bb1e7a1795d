#include "sim/service/oracles/crash_oracle.h"

#include <algorithm>
#include <optional>

#include "sim/exemptions.h"
#include "sim/node/checks/node_command.h"

namespace sim::service::inline lockstep_internal {

void CrashOracle::on_committed(const base::Entry& entry) {
  using ::service::CommandKind;
  const std::optional<::service::CrashCommand> command = ::service::decode_crash_command(command_of(entry));
  if (command && command->kind == CommandKind::count_crash) {
    ++counts_[command->id == command->request ? "crashes_of_commands_counted" : "crashes_counted_outside_the_log"];
    counted_.insert(command->id);
    first_crash_builds_.emplace(command->handler, command->builds);
  }
  if (command && command->kind == CommandKind::enable) {
    ++counts_["crashes_forgotten"];
    command_crashes_.clear();
    other_crashes_.erase(std::string(command->handler));
    check_enabled(std::string(command->handler), entry.id.index);
  }
}

// A later command may be the duplicate of an earlier one, so only a handler's first is judged. No member goes back to an earlier build.
void CrashOracle::check_enabled(const std::string& handler, base::LogIndex index) {
  if (!enabled_.insert(handler).second) return;
  ++counts_["handlers_enabled_automatically"];
  const auto has_crashed = [&](const auto& one) { return first_crash_builds_[handler].contains(one.second); };
  const auto old = std::ranges::find_if(builds_, has_crashed);
  if (old == builds_.end()) return;
  findings_.safety(kName,
                   "the cluster has enabled a handler, although " + old->first + " runs the build in which it crashed (" + handler + ")",
                   {.member = old->first, .index = index});
}

void CrashOracle::on_evaluating(std::string_view handler, const ::service::CrashRecord& record) {
  if (!record.is_of_command())
    findings_.safety(kName, "a crash in " + std::string(handler) + " would name neither a request nor some work");
}

void CrashOracle::on_record_removed(const ::service::CrashRecord& record) {
  if (!counted_.contains(record.request_id))
    findings_.safety(kName, "a member has removed a crash record that the cluster has not counted");
}

// Each member may crash once before it learns that the handler is disabled. Other faults may lose a few of the records.
// A process ignores the record of another build, which may have had a bug that it lacks.
void CrashOracle::on_crash(std::string_view handler, const ::service::CrashRecord& record) {
  const std::uint32_t count =
      record.is_of_command() ? ++command_crashes_[place_of(record)] : ++other_crashes_[std::string(handler)][record.build];
  if (count <= machine_count_) return;
  if (count <= 3 * machine_count_ + 4 && findings_.exempt(Exemption::repeated_crashes_outside_log)) return;
  findings_.safety(kName, "a handler keeps killing members, and is not disabled (" + std::string(handler) + ")");
}

void CrashOracle::on_death_without_record(std::uint32_t member, const ::service::CrashRecord& place) {
  ++counts_["deaths_without_record"];
  ++deaths_[{member, place_of(place)}];
  ++open_deaths_[{member, place_of(place)}];
  auto& [handler, length] = series_[member];
  length = std::exchange(handler, place.handler) == place.handler ? length + 1 : 1;
  auto& [last, count] = last_deaths_[member];
  count = std::exchange(last, place_of(place)) == place_of(place) ? count + 1 : 1;
  if (count > 3) findings_.safety(kName, "a member dies again and again in one handler, and does not notice");
}

void CrashOracle::on_returned_at(std::uint32_t member, const ::service::CrashRecord& place) {
  open_deaths_.erase({member, place_of(place)});
  if (last_deaths_.contains(member) && last_deaths_[member].first == place_of(place)) on_deaths_settled(member);
}

int CrashOracle::deaths_since_return(std::uint32_t member, const ::service::CrashRecord& place) const {
  const auto found = open_deaths_.find({member, place_of(place)});
  return found != open_deaths_.end() ? found->second : 0;
}

void CrashOracle::on_old_note(std::uint32_t member) {
  on_deaths_settled(member);
  has_old_note_.insert(member);
}

void CrashOracle::on_blamed(std::uint32_t member, const ::service::CrashRecord& place) {
  on_deaths_settled(member);
  if (deaths_since_return(member, place) >= 3) return;
  // Clients can vary their requests, so ten deaths in one handler suffice too (docs/operating/crashes.md).
  if (series_[member].first == place.handler && series_[member].second >= 10 && findings_.exempt(Exemption::series_of_kills_blames)) return;

  // An old note may count deaths that a return has cleared since, but no more than the member has had in all.
  int deaths_in_handler = 0;
  for (const auto& [where, count] : deaths_) {
    const auto& [request, step, build, handler] = where.second;
    if (where.first == member && build == place.build && handler == place.handler) deaths_in_handler += count;
  }
  const bool do_totals_suffice = deaths_[{member, place_of(place)}] >= 3 || deaths_in_handler >= 10;
  if (has_old_note_.contains(member) && do_totals_suffice && findings_.exempt(Exemption::old_note_blames)) return;
  findings_.safety(kName, "a member blames a handler for kills that were not its fault");
}

}  // namespace sim::service
