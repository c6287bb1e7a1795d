// core/service/server/running_service.h: a service's parts of a member that exist while its replica runs, and the methods and endpoints that it offers to clients.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/node/cluster/founding.h"
#include "core/node/request/running_application.h"
#include "core/node/tracing/request_observer.h"
#include "core/rpc/health.h"
#include "core/service/leader/outbox_sender.h"
#include "core/service/leader/ticker.h"
#include "core/service/recovery/crash_reporter.h"
#include "core/service/recovery/old_state.h"
#include "core/service/recovery/row_freer.h"
#include "core/service/recovery/start_check.h"
#include "core/service/request/callers.h"
#include "core/service/server/application.h"

namespace service::inline lockstep_internal {

// () -> the version of the service that this member runs, in digits.
std::string version_path(const Schema& schema);

class RunningService final : public node::RunningApplication, private MachineListener {
 public:
  // `machine` outlives it.
  RunningService(const node::MemberParts& parts, Machine& machine, const Options& options);
  ~RunningService() override;

  // The response on kPeerCrashPath, or nullopt if the member cannot respond now.
  std::optional<std::string> crash_report() const;
  // Likewise on kPeerRoomPath.
  std::optional<std::string> room_report() const;
  OldStateRecovery& old_state() { return old_state_; }

 private:
  // Requests may contain secrets, so the log and traces get only their methods and sizes.
  class Observer final : public node::RequestObserver {
   public:
    explicit Observer(CallContext& context) : RequestObserver(context), schema_(context.machine.schema()) {}

   private:
    node::RequestSummary describe(std::string_view path, std::string_view bytes, std::size_t size, std::string_view answer) const override;
    bool describe_operation(std::string_view path, std::string_view bytes, lockstep::records::Span& span) const override;
    bool waits_for_others(std::string_view path) const override;
    bool logs_waiting_calls() const override { return false; }
    const Schema& schema_;
  };

  node::Context& context() override { return context_; }
  std::vector<std::unique_ptr<node::BackgroundTask>> make_tasks() override;
  const node::AgreedLevel* own_level() const override;
  bool may_refuse_build() const override;
  node::RequestObserver& request_observer() override { return observer_; }
  void add_to(node::ClientPort& port) override;
  bool begin_initial_check(io::Completion& done) override;
  void on_held_below_floor() override { open_local_port(); }
  base::Status on_serving() override;
  void add_upgrade_status(lockstep::UpgradeStatus& status) const override;
  bool needs_equal_states_for_level() const override;
  void add_metrics(node::MetricsText& text) override;
  void add_stored_metrics(node::MetricsText& text) override;
  bool has_data_for_backup() const override { return context_.machine.is_founded(); }
  bool checks_every_backup() const override;
  std::unique_ptr<node::BackupSource> make_backup(base::EntryId applied) override;
  void stop() override;
  void on_port_closing() override;
  void on_timer();
  void on_leader(base::MemberId leader) override;

  void on_changed(TableId table, std::string_view key, bool is_put) override { context_.waiters.on_changed(table, key, is_put); }
  void on_notified(std::string_view condition) override { context_.waiters.on_notified(condition); }
  void on_session_changed(std::uint64_t session) override { context_.waiters.wake_session(session); }
  void on_refused_for_room(std::size_t bytes) override;
  void on_applied() override;
  void on_all_changed() override;

  void schedule_leader_work();
  void hand_over_if_unfit();
  void update_health();
  void open_local_port();
  void report_failed_hook();

  const bool has_ui_rows_;
  const bool has_edits_;
  LocalPort* const local_port_;              // may be null
  ClusterListener* const cluster_listener_;  // likewise
  const decltype(Options::find_function) find_function_;
  const lockstep::Time time_at_start_;  // the cluster time in the store that this process has opened
  const base::Instant started_at_;
  Callers callers_;
  node::ClientPort* port_ = nullptr;  // while it exists
  bool is_local_port_open_ = false;
  bool has_reported_hook_ = false;
  std::size_t handover_count_ = 0;
  std::size_t unfit_count_ = 0;  // the consecutive calls of on_timer() that have found this member leading, but unable to evaluate
  CallContext context_;
  const std::string version_path_;
  const node::AgreedLevel version_;
  Observer observer_;
  Ticker ticker_;
  std::list<OutboxSender> senders_;  // one for each outbox
  RowFreer freer_{context_};
  CrashReporter crash_reporter_{context_};
  OldStateRecovery old_state_{context_};
  StartCheck start_check_{context_, [this] { schedule_leader_work(); }};
  node::Reconciler upgrade_{context_, [](const node::Reconciler::Result& /*result*/) {}};  // on_timer() looks again
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
