#include "core/service/state/crash_counter.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/assert.h"
#include "core/base/hash.h"

namespace service::inline lockstep_internal {

std::uint64_t request_of(const RunningHandler& which) {
  return which.role == HandlerRole::method ? request_hash(which.sees_caller ? which.caller : "", which.request) : which.work;
}

bool CrashCounter::may_run_outside_log(std::string_view handler, HandlerRole role) const {
  const std::vector<CrashRecord>& uncounted = own_.uncounted();
  const auto is_its = [handler](const CrashRecord& record) { return record.handler == base::hash64(handler); };
  return !state_.crash_tables().is_disabled(handler, role) && std::none_of(uncounted.begin(), uncounted.end(), is_its);
}

const std::vector<CrashCommand>& CrashCounter::skips_of(const EntryContext* entry) const {
  static const std::vector<CrashCommand> kNone;
  return entry != nullptr && entry->place == RunPlace::after_commit ? amended_.skips() : kNone;
}

bool CrashCounter::has_confirmed_error(const EntryContext& entry) const {
  return entry.place == RunPlace::after_commit && amended_.has_confirmed_error(entry.step);
}

// The rows get an entry's crashes only at its end, but its later timers must not crash again.
CrashedHandler CrashCounter::crashes_of(std::string_view handler, HandlerRole role, const EntryContext* entry) const {
  CrashedHandler crashed = state_.crash_tables().crashes_of(handler);
  for (const CrashCommand& skip : skips_of(entry)) {
    if (skip.handler == handler && skip.step < entry->step)
      crashed.crashes.emplace(skip.id, crash_now(static_cast<std::uint64_t>(role), 0));
  }
  return crashed;
}

bool CrashCounter::is_disabled(std::string_view handler, HandlerRole role, const EntryContext* entry) const {
  const bool has_any = state_.crash_tables().has_crashes() || !skips_of(entry).empty();
  return has_any && crashes_of(handler, role, entry).is_disabled(role);
}

bool CrashCounter::skips_step(EntryContext& entry, const RunningHandler& which) const {
  const auto is_of_step = [&entry](const CrashCommand& skip) { return skip.step == entry.step; };
  if (std::ranges::none_of(skips_of(&entry), is_of_step)) return false;

  const std::uint64_t request = which.role == HandlerRole::method ? request_of(which) : 0;
  entry.skipped_steps[entry.step] = {std::string(which.key), crash_now(static_cast<std::uint64_t>(which.role), request)};
  entry.log(lockstep::LogLevel::warn, "skipped a handler that has crashed, as the cluster has decided; it fails with INTERNAL",
            {{"log-index", to_text(entry.index)},
             {"handler", which.name},
             {"key", which.key_text != nullptr ? which.key_text(which.key) : ""},
             {"called-by", which.caller}});
  return true;
}

// A member that did not take part in an operator's decision may have run the entry. Its state then differs from the cluster's.
base::Status CrashCounter::check_skip_was_seen(std::string_view command) const {
  const std::optional<CrashCommand> skip = is_amendment(command) ? decode_crash_command(command) : std::nullopt;
  if (!skip || skip->kind != CommandKind::skip || state_.crash_tables().was_skipped(skip->entry, skip->step)) return {};
  return base::fail(base::Code::damaged, "this member has applied entry " + to_text(skip->entry) +
                                             ", which the cluster has skipped since, so it needs the store of another member");
}

void CrashCounter::add_skips(EntryContext& entry) {
  for (const CrashCommand& skip : skips_of(&entry)) {
    ASSERT(skip.entry == entry.index);
    const EntryContext::SkippedStep& step = entry.skipped_steps[skip.step];
    state_.crash_tables().add_skipped(entry.rows, skip, step.key);
    count(entry, skip, step.crash);
  }
}

void CrashCounter::count_error(EntryContext& entry, std::string_view handler, std::uint64_t id) {
  CrashCommand error{.kind = CommandKind::count_crash, .entry = {}, .handler = handler, .id = id, .builds = {own_.build()}};
  if (entry.place == RunPlace::after_commit) error.builds = {entry.command.build(), kUnnamedBuilds};
  count(entry, error, crash_now(static_cast<std::uint64_t>(HandlerRole::uncalled), 0));
}

void CrashCounter::count_crash(EntryContext& entry, const CrashCommand& crash) {
  count(entry, crash, crash_now(crash.step, crash.request));
}

void CrashCounter::enable(EntryContext& entry) {
  const std::string_view handler = entry.command.name;
  const CrashedHandler crashed = state_.crash_tables().crashes_of(handler);
  if (crashed.is_disabled() || crashed.refused_request_count() > 0)
    entry.log(lockstep::LogLevel::info, "enabled a handler again", {{"handler", handler}});
  state_.crash_tables().forget_crashes(entry.rows, handler);
}

Crash CrashCounter::crash_now(std::uint64_t role, std::uint64_t request) const {
  if (state_.earlier() != nullptr && !state_.earlier()->has_precise_limits()) return {};
  if (role > static_cast<std::uint64_t>(HandlerRole::gauge)) return {};
  return {static_cast<HandlerRole>(role), request, state_.header().now};
}

void CrashCounter::count(EntryContext& entry, const CrashCommand& command, const Crash& crash) {
  const CrashTables tables = state_.crash_tables();
  const CrashedHandler before = tables.crashes_of(command.handler);
  tables.add_crash(entry.rows, command, crash);
  const CrashedHandler after = tables.crashes_of(command.handler);
  ASSERT(after.is_disabled() || !before.is_disabled());

  const bool disables = after.is_disabled(crash.role) && !before.is_disabled(crash.role);
  if (!disables && after.refuses(crash.request) == before.refuses(crash.request)) return;
  const std::string what = disables ? "disabled a handler that has crashed twice, or whose work has failed twice"
                                    : "refusing a request that has crashed its handler";
  entry.log(lockstep::LogLevel::error, what + "; deploy a new build, or run `lockstep crashes enable`", {{"handler", command.handler}});
}

}  // namespace service
