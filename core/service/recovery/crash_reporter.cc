#include "core/service/recovery/crash_reporter.h"

#include <string>
#include <utility>

namespace service::inline lockstep_internal {

namespace {

base::Error promised_not_to_run(base::LogIndex entry) {
  return {
      base::Code::invalid,
      "an earlier release has crashed in log entry " + to_text(entry) +
          ", and has promised its cluster not to run that; start that release again, follow its `lockstep crashes list` until no entry "
          "blocks this member, and then upgrade. If the leader is upgraded already, replace this member instead. `dump` and `lockstep export-raw` can read this directory meanwhile"};
}

}  // namespace

CrashReporter::CrashReporter(CallContext& context) : context_(context) {
  // on_timer() reports an error, because the member is still starting here.
  is_over_ = crashes().load().value_or(false) && crashes().are_all_counted() && !crashes().promised_entry();
  if (!is_over_) context_.world.clock.arm(timer_, context_.world.clock.now());
}

bool CrashReporter::delay_serving(io::Completion& done) {
  if (!is_over_) delayed_ = &done;
  return !is_over_;
}

void CrashReporter::stop() {
  timer_.disarm();
  counter_.cancel();
}

void CrashReporter::on_timer() {
  if (context_.is_stopped) return;
  const base::Result<bool> loaded = crashes().load();
  if (!loaded) return context_.failure.on_read_failed(loaded.error());
  if (const std::optional<base::LogIndex> entry = crashes().promised_entry())
    return context_.failure.on_read_failed(promised_not_to_run(*entry));
  if (std::exchange(is_counted_, false)) {
    if (const base::Status removed = crashes().on_counted(); !removed) return context_.failure.on_read_failed(removed.error());
  }
  if (crashes().are_all_counted()) {
    is_over_ = true;
    if (delayed_ != nullptr) delayed_->complete({});
    return;
  }
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.heartbeat_interval);
  if (*loaded && !counter_.is_pending()) count_crash();
}

void CrashReporter::count_crash() {
  if (context_.is_below_floor()) {
    // The level rises only after this member has passed here. But until it has caught up with its leader, the cluster may be above the floor.
    const replica::Status status = context_.replica.status();
    is_counted_ = status.leader != base::MemberId::none && status.applied_term == status.term && status.applied == status.committed;
    return;
  }
  const CrashRecord& record = crashes().uncounted().front();
  const std::string handler = handler_name(context_.machine.schema().definition(), record.handler);
  const std::uint64_t role = record.has_role(HandlerRole::write) ? static_cast<std::uint64_t>(HandlerRole::method) : record.step;
  const std::uint64_t id = record.is_of_command() ? record.request_id : context_.world.random.draw("crash", {crashes().uncounted().size()});
  counter_.propose_until_applied(
      encode_crash_command({CommandKind::count_crash, {}, handler, role, false, id, {record.build}, record.request_id}));
}

// An entry that was void behind the switch to outcomes has counted nothing, and on_timer() tries again.
void CrashReporter::on_count_applied(const node::Reconciler::Result& result) {
  is_counted_ = result && Answer::kind_of(*result) == Answer::Kind::response;
  if (is_counted_) context_.world.clock.arm(timer_, context_.world.clock.now());
}

}  // namespace service
