#include "sim/service/oracles/crash_oracle.h"

#include <algorithm>
#include <optional>

#include "sim/exemptions.h"
#include "sim/node/checks/node_command.h"

namespace sim::service::inline lockstep_internal {

void CrashOracle::on_committed(const base::Entry& entry) {
  using ::service::CommandKind;
  open_.push_back(entry);
  committed_ = entry.id.index;
  if (std::exchange(term_, entry.id.term) != entry.id.term) term_began_ = committed_;
  const std::optional<::service::CrashCommand> command = ::service::decode_crash_command(command_of(entry));
  if (!command) return;
  if (command->kind == CommandKind::retry) ++counts_["crash_retries"];
  if (command->kind == CommandKind::count_crash) ++counts_["crashes_counted_outside_the_log"];
  if (command->kind == CommandKind::enable) {
    ++counts_["crashes_forgotten"];
    crashes_outside_log_.erase(std::string(command->handler));
    check_enabled(std::string(command->handler), committed_);
  }
  if (command->kind == CommandKind::skip || command->kind == CommandKind::count_crash)
    first_crash_builds_.emplace(command->handler, command->builds);
  if (command->kind == CommandKind::confirm_error) {
    ++counts_["errors_confirmed"];
    // A deposed leader could pass on an earlier entry without its confirmation.
    if (command->entry >= term_began_) confirmed_errors_.emplace(std::pair(command->entry, command->step), committed_);
  }
  if (command->kind != CommandKind::skip) return;
  kept_.push_back(entry);
  skips_.emplace(command->entry, *command);
  if (!skipped_steps_.emplace(command->entry, command->step).second) return;  // two leaders have decided the same
  ++counts_[command->is_by_operator ? "handlers_skipped_by_operator" : "handlers_skipped_automatically"];
  // The simulated operator never asks for such a skip either.
  if (!was_completed(command->entry)) return;
  findings_.safety(kName,
                   "entry " + to_text(entry.id.index) + " skips entry " + to_text(command->entry) +
                       ", which a member has applied and may have acknowledged",
                   {.index = command->entry});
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

std::vector<CrashOracle::Decided> CrashOracle::on_applied(base::LogIndex index) {
  std::vector<Decided> decided;
  for (; !open_.empty() && open_.front().id.index <= index; open_.pop_front()) {
    completed_ = open_.front().id.index;
    Decided& next = decided.emplace_back(Decided{open_.front(), {}});
    const auto [first, end] = skips_.equal_range(completed_);
    for (auto skip = first; skip != end; ++skip) next.skips.push_back(skip->second);
  }
  return decided;
}

void CrashOracle::on_handler_returned(const std::string& member, base::LogIndex entry, std::uint64_t step) {
  const auto confirmed = confirmed_errors_.find({entry, step});
  const auto [absent_from, absent_until] = absences_[member];
  if (confirmed != confirmed_errors_.end() && absent_from < entry && confirmed->second <= absent_until) {
    findings_.safety(kName, "member " + member + " ran a handler of entry " + to_text(entry) + ", although its error is confirmed",
                     {.member = member, .index = entry});
  }
  if (!skipped_steps_.contains({entry, step})) return;
  findings_.safety(kName, "member " + member + " ran a handler of entry " + to_text(entry) + ", although the cluster has skipped it",
                   {.member = member, .index = entry});
}

// Each member may crash once before it learns that the handler is disabled. Other faults may lose a few of the records.
// A process ignores the record of another build, which may have had a bug that it lacks.
void CrashOracle::on_crash_outside_log(std::string_view handler, std::uint64_t build) {
  const std::uint32_t count = ++crashes_outside_log_[std::string(handler)][build];
  if (count <= machine_count_) return;
  if (count <= 3 * machine_count_ + 4 && findings_.exempt(Exemption::repeated_crashes_outside_log)) return;
  findings_.safety(kName, "a handler keeps killing members, and is not disabled (" + std::string(handler) + ")");
}

void CrashOracle::on_death_without_record(std::uint32_t member, const ::service::CrashRecord& place) {
  ++counts_["deaths_without_record"];
  ++deaths_[{member, place_of(place)}];
  ++open_deaths_[{member, place_of(place)}];
  auto& [handler, length] = series_[member];
  length = place.is_of_entry() ? 0 : std::exchange(handler, place.handler) == place.handler ? length + 1 : 1;
  auto& [last, count] = last_deaths_[member];
  count = std::exchange(last, place_of(place)) == place_of(place) ? count + 1 : 1;
  if (count > 3) findings_.safety(kName, "a member dies again and again in one handler, and does not notice", {.index = place.entry});
}

void CrashOracle::on_death_while_storing(std::uint32_t member, const ::service::CrashRecord& place) {
  storing_.emplace(member, place_of(place));
  on_death_without_record(member, place);
}

void CrashOracle::on_returned_at(std::uint32_t member, const ::service::CrashRecord& place) {
  if (!storing_.contains({member, place_of(place)})) open_deaths_.erase({member, place_of(place)});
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
  // Clients can vary their requests, so ten deaths in one handler outside the log suffice too (docs/operating/crashes.md).
  if (series_[member].first == place.handler && series_[member].second >= 10 && findings_.exempt(Exemption::series_of_kills_blames)) return;

  // An old note may count deaths that a return has cleared since, but no more than the member has had in all.
  int deaths_in_handler = 0;
  for (const auto& [where, count] : deaths_) {
    const auto& [entry, request, step, build, handler] = where.second;
    if (where.first == member && entry == place.entry && build == place.build && handler == place.handler) deaths_in_handler += count;
  }
  const bool do_totals_suffice = deaths_[{member, place_of(place)}] >= 3 || (!place.is_of_entry() && deaths_in_handler >= 10);
  if (has_old_note_.contains(member) && do_totals_suffice && findings_.exempt(Exemption::old_note_blames)) return;
  findings_.safety(kName, "a member blames a handler for kills that were not its fault", {.index = place.entry});
}

}  // namespace sim::service
