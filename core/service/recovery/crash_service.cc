#include "core/service/recovery/crash_service.h"

#include <algorithm>
#include <string>

#include "core/base/utf8.h"
#include "core/service/leader/versions.h"
#include "lockstep/outbox.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::size_t kSkippedListedMax = 100;

// Below feature level 23 each member runs the work, and one without its fix would diverge.
rpc::Status upgrade_comes_first() {
  return failure(rpc::StatusCode::failed_precondition,
                 "failed work can run again only after the upgrade of Lockstep; run `lockstep upgrade finalize`");
}

// The key of a result is in its request's row, and reading many of those would take too long.
class KeyTexts {
 public:
  explicit KeyTexts(Machine& machine) : machine_(machine) {}

  // An error is the disk's.
  base::Result<std::string> of(const FailedWork& work) {
    if (work.kind == WorkKind::timer) return machine_.schema().timer_key_text(work.handler, work.key_start);
    if (work.kind == WorkKind::hook || !work.parked) return work.key_start;

    const TableId table = *machine_.tables().find(work.handler);
    const std::size_t cost = std::max(machine_.tables().size_if_large(table, work.parked->key).value_or(0), kRowCost);
    if (cost > bytes_left_) return std::string();
    bytes_left_ -= cost;
    const base::Result<std::optional<std::string_view>> row = machine_.row(table, work.parked->key);
    if (!row) return base::fail(row.error());
    return lockstep::detail::decode_outbox_row(row->value_or("")).value_or(lockstep::detail::OutboxRow()).key;
  }

 private:
  static constexpr std::size_t kRowCost = 64U << 10U;

  Machine& machine_;
  std::size_t bytes_left_ = 32 * kRowCost;
};

}  // namespace

void CrashService::add_to(rpc::Server& server) {
  server.add_unary("/lockstep.Crashes/List", list_);
  server.add_unary("/lockstep.Crashes/Enable", enable_);
  server.add_unary("/lockstep.Crashes/RetryWork", retry_work_);
  server.add_unary("/lockstep.Crashes/DiscardWork", discard_work_);
  server.add_unary("/lockstep.Crashes/IgnoreTasks", ignore_tasks_);
  server.add_unary("/lockstep.Crashes/Release", release_);
  server.add_unary("/lockstep.Crashes/ReleaseTimers", release_timers_);
}

void CrashService::list(rpc::UnaryCall& call, const lockstep::ListCrashesRequest& /*request*/) {
  Machine& machine = context_.machine;
  lockstep::ListCrashesResponse response;
  response.set_member_id(machine.member().value());
  response.set_applied(context_.replica.applied().value());
  for (const SkippedHandler& one : machine.crash_tables().last_skipped(kSkippedListedMax)) {
    lockstep::ListCrashesResponse::Skipped& skipped = *response.add_skipped();
    skipped.set_entry(one.entry.value());
    skipped.set_handler(base::to_valid_utf8(one.handler));
    skipped.set_key(machine.schema().timer_key_text(one.handler, one.key));
    skipped.set_by_operator(one.is_by_operator);
  }
  for (const CrashedHandler& one : machine.crash_tables().all_crashed()) {
    lockstep::ListCrashesResponse::Handler& handler = *response.add_handlers();
    handler.set_name(base::to_valid_utf8(one.name));
    handler.set_crashes(static_cast<std::uint32_t>(one.crashes.size()));
    handler.set_disabled(one.is_disabled());
    handler.set_refused_requests(static_cast<std::uint32_t>(one.refused_request_count()));
  }
  KeyTexts keys(machine);
  for (const FailedWork& one : machine.work().failed()) {
    lockstep::ListCrashesResponse::Failed& failed = *response.add_failed();
    failed.set_id(one.id);
    failed.set_handler(base::to_valid_utf8(one.handler));
    const base::Result<std::string> key = keys.of(one);
    if (!key) {
      call.fail(status_of(node::ErrorId::stopped));
      return context_.failure.on_read_failed(key.error());
    }
    failed.set_key(*key);
    failed.set_cause(one.cause == FailureCause::error ? "error" : one.cause == FailureCause::crash ? "crash" : "wait");
  }
  for (UnfinishedWork& one : unfinished_work(context_, senders_)) {
    if (const base::Status explained = explain_migration(machine, one); !explained) {
      call.fail(status_of(node::ErrorId::stopped));
      return context_.failure.on_read_failed(explained.error());
    }
    *response.add_unfinished() = std::move(one);
  }
  call.respond(response.SerializeAsString());
}

void CrashService::enable(rpc::UnaryCall& call, const lockstep::EnableHandlerRequest& request) {
  const CrashedHandler handler = context_.machine.crash_tables().crashes_of(request.name());
  if (handler.crashes.empty()) {
    return call.fail(failure(rpc::StatusCode::not_found, "no crash of that handler is counted; `lockstep crashes list` shows the names"));
  }
  if (handler.builds.contains(kUnnamedBuilds) && !context_.machine.state().logs_outcomes()) return call.fail(upgrade_comes_first());
  writes_.take(context_, writes_).start(call, encode_crash_command({CommandKind::enable, {}, request.name()}));
}

void CrashService::retry_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request) {
  const std::optional<FailedWork> failed = context_.machine.work().find_failed(request.id());
  if (!failed) return call.fail(no_such_work());
  if (!context_.machine.schema().has_handler(failed->kind, failed->handler)) return call.fail(no_such_handler());
  const Header& header = context_.machine.header();
  if (context_.is_resuming() || (header.is_held && !header.holds_only_outboxes && failed->kind != WorkKind::hook)) {
    return call.fail(failure(rpc::StatusCode::failed_precondition, "a restore holds this work; see `lockstep snapshot release --help`"));
  }
  if (!context_.allows(Growth::reserve)) {
    return call.fail(failure(rpc::StatusCode::failed_precondition, "the store is full; erase rows, or raise the quota"));
  }
  if (!context_.machine.state().logs_outcomes()) return call.fail(upgrade_comes_first());
  writes_.take(context_, writes_).start(call, retry_command(*failed, context_.machine.build()));
}

void CrashService::discard_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request) {
  writes_.take(context_, writes_).start(call, encode({CommandKind::discard_work, 0, request.id()}));
}

void CrashService::ignore_tasks(rpc::UnaryCall& call, const lockstep::IgnoreTasksRequest& request) {
  if (std::ranges::count(awaited_tasks(context_.machine), request.name()) == 0) {
    return call.fail(
        failure(rpc::StatusCode::not_found, "no version waits for tasks of that name; `lockstep crashes list` shows the names"));
  }
  writes_.take(context_, writes_).start(call, ignore_tasks_command(context_.machine, request.name()));
}

void CrashService::release(rpc::UnaryCall& call, const lockstep::ReleaseWorkRequest& /*request*/) {
  writes_.take(context_, writes_).start(call, encode({CommandKind::release}));
}

void CrashService::release_timers(rpc::UnaryCall& call, const lockstep::ReleaseWorkRequest& /*request*/) {
  if (!context_.machine.header().is_held) {
    return call.fail(failure(rpc::StatusCode::failed_precondition, "this cluster is not held, so it delivers its outboxes"));
  }
  writes_.take(context_, writes_).start(call, encode({CommandKind::release_timers}));
}

void add_crash_metrics(Machine& machine, node::MetricsText& text) {
  const CrashTables tables = machine.crash_tables();
  for (const CrashedHandler& handler : tables.all_crashed()) {
    text.gauge("lockstep_service_disabled_method",
               "1 if a handler is disabled because it has crashed or failed twice, and 0 after the first time.",
               handler.is_disabled() ? 1 : 0, {{"method", handler.name}});
  }
  for (const CrashedHandler& handler : tables.all_crashed()) {
    text.gauge("lockstep_service_refused_requests", "Distinct requests that a handler refuses because each has crashed it.",
               handler.refused_request_count(), {{"method", handler.name}});
  }
}

}  // namespace service
