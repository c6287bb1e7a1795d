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

bool Machine::may_run_outside_log(std::string_view handler) const {
  const std::vector<CrashRecord>& uncounted = crash_gate_.uncounted();
  const auto is_its = [handler](const CrashRecord& record) { return record.handler == base::hash64(handler); };
  return !crash_tables().is_disabled(handler) && std::none_of(uncounted.begin(), uncounted.end(), is_its);
}

// The rows get an entry's crashes only at its end, but its later timers must not crash again.
bool Machine::is_disabled_now(std::string_view handler) const {
  if (applying_command_ == nullptr || crash_gate_.skips().empty()) return crash_tables().is_disabled(handler);
  CrashedHandler crashed = crash_tables().crashes_of(handler);
  for (const CrashCommand& skip : crash_gate_.skips()) {
    if (skip.handler == handler && skip.step < step_) crashed.crashes.insert(skip.id);
  }
  return crashed.is_disabled();
}

lockstep::detail::Outcome Machine::run_watched(RunningHandler which, const std::function<lockstep::detail::Outcome()>& handler,
                                               lockstep::detail::Outcome (*if_disabled)()) {
  const std::vector<CrashCommand>& skips = crash_gate_.skips();
  if (applying_command_ != nullptr && std::any_of(skips.begin(), skips.end(), [this](const auto& skip) { return skip.step == step_; })) {
    skipped_keys_[step_] = which.key;
    world_.observer.log(io::Level::warn, "skipped a handler that has crashed, as the cluster has decided; it fails with INTERNAL",
                        {{"log-index", to_text(applying_command_->id.index)},
                         {"handler", which.name},
                         {"key", which.key_text != nullptr ? which.key_text(which.key) : ""},
                         {"caller", which.caller}});
    return lockstep::Error{lockstep::Code::internal, handler_crashed().message};
  }
  if (is_disabled_now(which.name)) return if_disabled();
  which.record = crash_gate_.record_for(which.name, applying_command_, step_);
  which.entry = which.record->entry;
  const WatchedHandler watched(watch_.get(), which);
  // An exception that ends the process must do so while the watch knows the handler.
  return lockstep::detail::catch_exceptions(handler);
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
    crash_tables().add_skipped(rows, skip, skipped_keys_[skip.step]);
    count_crash(rows, skip);
  }
  skipped_keys_.clear();
}

void Machine::count_crash(Transaction& rows, const CrashCommand& crash) {
  const bool was_disabled = crash_tables().is_disabled(crash.handler);
  crash_tables().add_crash(rows, crash);
  if (was_disabled || !crash_tables().is_disabled(crash.handler)) return;
  world_.observer.log(io::Level::error, "disabled a handler that has crashed twice; deploy a new build, or run `lockstep crashes enable`",
                      {{"handler", crash.handler}});
}

void Machine::enable(Transaction& rows, std::string_view handler) {
  if (crash_tables().is_disabled(handler)) world_.observer.log(io::Level::info, "enabled a handler again", {{"handler", handler}});
  crash_tables().forget_crashes(rows, handler);
}

}  // namespace service
