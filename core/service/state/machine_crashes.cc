// The part of the machine (machine.h) that applies the cluster's decisions about handlers that have crashed.
#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/service/protocol.h"
#include "core/service/state/machine.h"

namespace service::inline lockstep_internal {

void Machine::set_observers(std::shared_ptr<HandlerWatch> watch, ChangeObserver on_change) {
  watch_ = std::move(watch);
  on_change_ = std::move(on_change);
}

bool Machine::may_run_outside_log(std::string_view handler, HandlerRole role) const {
  const std::vector<CrashRecord>& uncounted = crash_gate_.uncounted();
  const auto is_its = [handler](const CrashRecord& record) { return record.handler == base::hash64(handler); };
  return !crash_tables().is_disabled(handler, role) && std::none_of(uncounted.begin(), uncounted.end(), is_its);
}

// The rows get an entry's crashes only at its end, but its later timers must not crash again.
bool Machine::is_disabled_now(std::string_view handler, HandlerRole role) const {
  if (applying_command_ == nullptr || crash_gate_.skips().empty()) return crash_tables().is_disabled(handler, role);
  CrashedHandler crashed = crash_tables().crashes_of(handler);
  for (const CrashCommand& skip : crash_gate_.skips()) {
    if (skip.handler == handler && skip.step < step_) crashed.crashes.emplace(skip.id, crash_now(static_cast<std::uint64_t>(role), 0));
  }
  return crashed.is_disabled(role);
}

lockstep::detail::Outcome Machine::run_watched(RunningHandler which, const std::function<lockstep::detail::Outcome()>& handler,
                                               lockstep::detail::Outcome (*if_disabled)()) {
  const auto request = [&which] {
    return which.role == HandlerRole::method ? request_hash(which.sees_caller ? which.caller : "", which.request) : 0;
  };
  const std::vector<CrashCommand>& skips = crash_gate_.skips();
  if (applying_command_ != nullptr && std::any_of(skips.begin(), skips.end(), [this](const auto& skip) { return skip.step == step_; })) {
    skipped_steps_[step_] = {std::string(which.key), crash_now(static_cast<std::uint64_t>(which.role), request())};
    world_.observer.log(io::Level::warn, "skipped a handler that has crashed, as the cluster has decided; it fails with INTERNAL",
                        {{"log-index", to_text(applying_command_->id.index)},
                         {"handler", which.name},
                         {"key", which.key_text != nullptr ? which.key_text(which.key) : ""},
                         {"called-by", which.caller}});
    return lockstep::Error{lockstep::Code::internal, handler_crashed().message};
  }
  if (is_disabled_now(which.name, which.role)) return if_disabled();
  if (crash_tables().has_crashes() && crash_tables().crashes_of(which.name).refuses(request())) {
    return lockstep::Error{lockstep::Code::failed_precondition, request_refused().message};
  }

  const bool is_in_log = applying_command_ != nullptr;
  which.record = is_in_log ? crash_gate_.record_in_log(which.name, *applying_command_, step_)
                           : crash_gate_.record_outside_log(which.name, which.role, request());
  which.entry = which.record->entry;
  watched_.emplace(watch_.get(), which);
  // An exception that ends the process must do so while the watch knows the handler.
  lockstep::detail::Outcome outcome = lockstep::detail::catch_exceptions(handler, is_in_log ? nullptr : &lacked_memory_);
  if (is_in_log) watch_large_write(*which.record);
  watched_.reset();
  return outcome;
}

// Leaving the handler ends the process if that reads under `noexcept`. The next process must then blame the store, and not the handler.
void Machine::on_row_lost(const base::Error& error) {
  if (!watched_) return;
  RunningHandler reader{.kind = "unreadable row", .name = "(the store)", .role = HandlerRole::lost_row};
  if (error.code == base::Code::damaged) reader.record = crash_gate_.record_outside_log(reader.name, reader.role, generation().value());
  watched_.emplace(watch_.get(), reader);
}

// Storing many rows needs more memory than their handler did, so the process may be killed only then. Of several writes the largest counts.
void Machine::watch_large_write(const CrashRecord& place) {
  constexpr std::size_t kLargeWriteBytes = 8U << 20U;
  const std::size_t bytes = tables().changed_bytes();
  if (watch_ == nullptr || bytes <= std::max(kLargeWriteBytes, storing_bytes_)) return;

  storing_bytes_ = bytes;
  CommitWait::unlink();  // apply() waits for this entry's batch instead
  watch_->set_storing(place);
}

void Machine::on_committed() {
  storing_bytes_ = 0;
  watch_->set_storing(std::nullopt);
}

// A member that did not take part in an operator's decision may have run the entry. Its state then differs from the cluster's.
base::Status Machine::check_skip_was_seen(std::string_view command) const {
  const std::optional<CrashCommand> skip = is_amendment(command) ? decode_crash_command(command) : std::nullopt;
  if (!skip || skip->kind != CommandKind::skip || crash_tables().was_skipped(skip->entry, skip->step)) return {};
  return base::fail(base::Code::damaged, "this member has applied entry " + to_text(skip->entry) +
                                             ", which the cluster has skipped since, so it needs the store of another member");
}

void Machine::add_skips(Transaction& rows) {
  for (const CrashCommand& skip : crash_gate_.skips()) {
    ASSERT(skip.entry == applying_command_->id.index);
    if (skip.is_by_operator) build_check_.forget_noted_entry();
    crash_tables().add_skipped(rows, skip, skipped_steps_[skip.step].key);
    count_crash(rows, skip, skipped_steps_[skip.step].crash);
  }
  skipped_steps_.clear();
}

Crash Machine::crash_now(std::uint64_t role, std::uint64_t request) const {
  if (!has_precise_limits() || role > static_cast<std::uint64_t>(HandlerRole::gauge)) return {};
  return {static_cast<HandlerRole>(role), request, header().now};
}

void Machine::count_crash(Transaction& rows, const CrashCommand& command, const Crash& crash) {
  const CrashedHandler before = crash_tables().crashes_of(command.handler);
  crash_tables().add_crash(rows, command, crash);
  const CrashedHandler after = crash_tables().crashes_of(command.handler);
  ASSERT(after.is_disabled() || !before.is_disabled());

  const bool disables = after.is_disabled(crash.role) && !before.is_disabled(crash.role);
  if (!disables && after.refuses(crash.request) == before.refuses(crash.request)) return;
  const std::string what = disables ? "disabled a handler" : "refusing a request";
  world_.observer.log(io::Level::error, what + " that has crashed twice; deploy a new build, or run `lockstep crashes enable`",
                      {{"handler", command.handler}});
}

void Machine::enable(Transaction& rows, std::string_view handler) {
  const CrashedHandler crashed = crash_tables().crashes_of(handler);
  if (crashed.is_disabled() || crashed.refused_request_count() > 0)
    world_.observer.log(io::Level::info, "enabled a handler again", {{"handler", handler}});
  crash_tables().forget_crashes(rows, handler);
}

}  // namespace service
