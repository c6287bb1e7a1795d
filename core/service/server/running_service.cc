#include "core/service/server/running_service.h"

#include <algorithm>
#include <utility>

#include "core/base/format.h"
#include "core/node/gateway/json_gateway.h"
#include "core/node/log/log_api.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/metrics/families.h"
#include "core/node/metrics/metrics_text.h"
#include "core/node/request/quota.h"
#include "core/node/server/client_port.h"
#include "core/service/backup/backup.h"
#include "core/service/evolution/comparison.h"
#include "core/service/leader/drop_eraser.h"
#include "core/service/leader/kept_index_monitor.h"
#include "core/service/leader/schema_monitor.h"
#include "core/service/leader/versions.h"
#include "core/service/local/cluster_reporter.h"
#include "core/service/local/local_port.h"
#include "core/service/recovery/build_monitor.h"
#include "core/service/recovery/crash_service.h"
#include "core/service/recovery/edit_service.h"
#include "core/service/recovery/unfinished_work.h"
#include "core/service/reflection/reflection.h"
#include "core/service/request/methods.h"
#include "core/service/ui/ui.h"

namespace service::inline lockstep_internal {

namespace {

bool may_take_long(const Method& method) { return method.may_wait || method.is_long; }

// Serves `POST /package.Service/Method`.
void add_json(node::ClientPort& port, CallContext& context, const google::protobuf::ServiceDescriptor& service) {
  const Schema& schema = context.machine.schema();
  std::vector<node::GatewayRoute> routes;
  for (int i = 0; i < service.method_count(); ++i) {
    const google::protobuf::MethodDescriptor& method = *service.method(i);
    const std::optional<std::size_t> own = &service == &schema.descriptor() ? schema.find_method(method.name()) : std::nullopt;
    routes.push_back({method.name(), method.full_name(), own && may_take_long(schema.definition().methods[*own])});
  }
  port.server().add_http("/" + std::string(service.full_name()) + "/",
                         port.make<node::JsonGateway>(context, port.server(), routes, node::GatewayStyle{true, true}));
}

}  // namespace

std::string version_path(const Schema& schema) { return "/lockstep.service.Peers/" + schema.definition().name; }

RunningService::RunningService(const node::MemberParts& parts, Machine& machine, const Options& options)
    : has_ui_rows_(options.has_ui_rows),
      has_edits_(options.has_edits),
      local_port_(options.local_port.get()),
      cluster_listener_(options.cluster_listener),
      find_function_(options.find_function),
      time_at_start_(machine.header().now),
      started_at_(parts.world.clock.now()),
      callers_(parts.world, machine.schema().definition(), options.admins, options.is_admin_peer, machine.handlers().watch().get()),
      context_(parts, machine, callers_, options.make_service),
      version_path_(version_path(machine.schema())),
      version_(service_version(context_, version_path_)),
      observer_(context_),
      ticker_(context_) {
  for (const lockstep::detail::OutboxDefinition& outbox : machine.schema().definition().outboxes) senders_.emplace_back(context_, outbox);
  machine.applier().set_listener(this);
  machine.executor().set_disk_gate(&context_.disks);
  machine.calls().set_room(
      [this](std::size_t bytes) { return context_.quota != nullptr ? context_.quota->room_for(bytes) : node::Room::enough; });
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.election_timeout);
}

RunningService::~RunningService() {
  context_.machine.applier().set_listener(nullptr);
  context_.machine.executor().set_disk_gate(nullptr);
  context_.machine.calls().set_room({});
}

std::optional<std::string> RunningService::crash_report() const {
  return context_.is_stopped || context_.is_stopping ? std::nullopt : std::optional(own_crash_report(context_));
}

std::optional<std::string> RunningService::room_report() const {
  const bool has_store = !context_.is_stopped && !context_.is_stopping && !context_.replica.is_fenced();
  return has_store ? std::optional(context_.disks.report()) : std::nullopt;
}

// Looks after the work whose wait can end without an entry.
void RunningService::on_timer() {
  if (context_.is_stopped) return;
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.election_timeout);
  ticker_.schedule_tick();
  freer_.wake();
  update_health();
  hand_over_if_unfit();

  // The operator may have to save the state of a member that has restarted without a quorum.
  const bool is_late = context_.world.clock.now() > started_at_ + 3 * context_.config.election_timeout;
  if (is_late && port_ != nullptr && context_.leadership.leader() == base::MemberId::none) port_->serve_admin_socket();

  // A new cluster may need its operator to finish its hooks and fills.
  const Machine& machine = context_.machine;
  if (machine.build_check().is_comparing()) port_->serve_administrators();
  if (context_.is_below_floor() || !machine.has_accepted_build()) return;
  if (!machine.is_founded() && own_level() != nullptr) {
    if (!version_.step(version_.supported)) port_->serve_administrators();
    report_failed_hook();
  }

  const replica::Status status = context_.replica.status();
  if (status.role != raft::Role::leader || may_refuse_build() || upgrade_.is_pending()) return;
  const std::optional<std::string> command = next_upgrade_command(machine);
  if (command) static_cast<void>(upgrade_.propose_in_term(*command));
}

// No write passes this leader. It tries the voters in turn, because it does not know which of them are fit, and gives each attempt three
// election timeouts.
void RunningService::hand_over_if_unfit() {
  constexpr std::size_t kTimeoutsPerAttempt = 3;
  const bool is_unfit = context_.leadership.leader() == context_.machine.member() && !context_.machine.has_fit_build();
  unfit_count_ = is_unfit ? unfit_count_ + 1 : 0;
  if (unfit_count_ % kTimeoutsPerAttempt != 2) return;

  const raft::Configuration& configuration = context_.replica.configuration();
  std::vector<base::MemberId> others;
  for (const raft::Member& member : configuration.members) {
    if (member.id != context_.machine.member() && configuration.is_voter(member.id)) others.push_back(member.id);
  }
  if (!others.empty()) context_.replica.transfer_leadership(others[handover_count_++ % others.size()]);
}

// Behind the switch to outcomes, a diverged leader would spread its state.
bool RunningService::needs_equal_states_for_level() const { return true; }

// A restored cluster serves at the version of its backup, and then upgrades like any other.
const node::AgreedLevel* RunningService::own_level() const {
  return context_.machine.header().version != 0 && context_.is_restored() ? nullptr : &version_;
}

// A pending hook runs again by itself.
void RunningService::report_failed_hook() {
  for (const FailedWork& work : context_.machine.work().failed()) {
    if (work.kind != WorkKind::hook || work.is_pending_hook() || std::exchange(has_reported_hook_, true)) continue;
    context_.world.observer.log(io::Level::warn,
                                "the new cluster serves no clients, because a hook has failed: start all members with a fixed build and "
                                "run `lockstep crashes retry-work --all`, or give the hook up with `lockstep crashes discard-work`",
                                {{"hook", std::string_view(work.handler)}});
  }
}

std::vector<std::unique_ptr<node::BackgroundTask>> RunningService::make_tasks() {
  std::vector<std::unique_ptr<node::BackgroundTask>> tasks;
  tasks.push_back(std::make_unique<BuildMonitor>(context_));
  tasks.push_back(std::make_unique<SchemaMonitor>(context_));
  tasks.push_back(std::make_unique<DropEraser>(context_));
  tasks.push_back(std::make_unique<KeptIndexMonitor>(context_));
  if (cluster_listener_ != nullptr) tasks.push_back(make_cluster_reporter(context_, *cluster_listener_));
  return tasks;
}

// Until a leader has applied an entry of its own term, its log may hold a schema that its build does not fit. One whose history resumes
// waits likewise, because hooks must not run yet.
bool RunningService::may_refuse_build() const {
  const replica::Status status = context_.replica.status();
  return !context_.machine.has_accepted_build() || status.applied_term != status.term || context_.is_resuming();
}

bool RunningService::begin_initial_check(io::Completion& done) {
  start_check_.delay_serving([this, &done] {
    if (!crash_reporter_.delay_serving(done)) done.complete({});
  });
  return true;
}

base::Status RunningService::on_serving() {
  // The schemas in the log were only checked as earlier ones, and the last of them is the current one.
  const Machine& machine = context_.machine;
  if (machine.stored_schema() != nullptr && !machine.build_check().skipped().schema) {
    if (base::Status fits = check_fit(*machine.stored_schema(), machine.declared_schema()); !fits) return fits;
  }

  start_check_.on_serving();
  if (machine.header().is_held) {
    context_.world.observer.log(io::Level::warn,
                                "a restore or --force-new-cluster holds this cluster's timers, tasks or outboxes, because the original "
                                "may have run them; unless this is a side copy, run `lockstep snapshot release`");
  }

  // A request may have waited in an accepted connection since the process started.
  context_.known_time.reset(context_.world.clock.now(), time_at_start_);
  context_.known_time.learn(context_.world.clock.now(), context_.machine.header().now);

  open_local_port();
  return {};
}

// The program of an embedded member is its operator, so it must also reach a cluster that waits below the floor.
void RunningService::open_local_port() {
  if (local_port_ != nullptr && !std::exchange(is_local_port_open_, true))
    local_port_->open(port_->server(), context_.config.memory_limit_bytes);
}

void RunningService::on_port_closing() {
  if (local_port_ != nullptr) local_port_->close();
  port_ = nullptr;
}

void RunningService::add_upgrade_status(lockstep::UpgradeStatus& status) const { describe_upgrade(context_, status); }

void RunningService::on_leader(base::MemberId leader) {
  if (leader == context_.machine.member()) context_.machine.set_led_term(context_.replica.status().term);
  if (leader != base::MemberId::none) context_.leaderless_since.reset();
  else if (!context_.leaderless_since) context_.leaderless_since = context_.world.clock.now();
  update_health();
  context_.disks.on_leader(leader);
  ticker_.on_leader(leader);
  for (OutboxSender& sender : senders_) sender.on_leader(leader);
}

// Clients that check health then use the other members. An alarm without a member concerns them all, so it is left to the calls to report it.
void RunningService::update_health() {
  const bool is_corrupt = node::has_corrupt_alarm(context_.machine, context_.machine.member());
  if (port_ != nullptr) port_->health().set_services_available(!context_.is_cut_off() && !is_corrupt);
}

void RunningService::on_applied() {
  context_.known_time.learn(context_.world.clock.now(), context_.machine.header().now);
  context_.waiters.on_entry_end();
  freer_.on_applied();
  if (context_.quota != nullptr) context_.quota->check_size_soon();
  schedule_leader_work();
}

// A full disk raises no alarm.
void RunningService::on_refused_for_room(std::size_t bytes) {
  if (context_.quota != nullptr && !context_.is_stopping && !context_.quota->has_room_for(bytes)) context_.quota->begin_alarm();
}

void RunningService::on_all_changed() {
  context_.known_time.learn(context_.world.clock.now(), context_.machine.header().now);
  context_.waiters.notify_all();
}

void RunningService::schedule_leader_work() {
  ticker_.schedule_tick();
  for (OutboxSender& sender : senders_) sender.schedule_deliveries();
}

void RunningService::add_to(node::ClientPort& port) {
  port_ = &port;
  if (local_port_ != nullptr) {
    local_port_->offer_metrics([this] {
      node::MetricsText text = node::all_families(context_, port_->server(), nullptr);
      add_stored_metrics(text);
      return text.take();
    });
  }
  auto& methods = port.make<Methods>(context_);
  methods.add_to(port.server());
  port.add<CrashService>(context_, senders_);
  port.add<EditService>(context_, has_edits_);
  if (context_.config.has_log_api) port.add<node::LogApi>(context_, port.store_readers(), context_.machine.schema().definition().name);
  port.add<Reflection>(context_.world.loop.budget());
  port.health().add_names_of(port.server());
  if (find_function_) methods.add_functions_to(port.server(), find_function_);
  add_ui(port, context_, has_ui_rows_);
  if (!context_.config.has_json_gateway) return;
  add_json(port, context_, context_.machine.schema().descriptor());
  add_json(port, context_, *google::protobuf::DescriptorPool::generated_pool()->FindServiceByName("lockstep.Sessions"));
  port.add<node::JsonGateway>(context_, port.server(), node::admin_routes(), node::GatewayStyle{false, true});
}

void RunningService::add_metrics(node::MetricsText& text) {
  Machine& machine = context_.machine;
  const lockstep::detail::Definition& definition = machine.schema().definition();
  text.gauge(
      "lockstep_service_info", "The service, its version and a hash of the build that this member runs, in labels.", 1,
      {{"service", definition.name}, {"version", std::to_string(definition.version)}, {"build", base::format("{:016x}", machine.build())}});
  text.gauge("lockstep_service_version", "The version of the service that all members run.", machine.header().version);
  text.gauge("lockstep_service_schema_generation", "How often the cluster has stored a schema; 0 if it has none yet.",
             machine.stored_schema() != nullptr ? machine.stored_schema()->generation : 0);
  text.gauge("lockstep_service_waiting_calls", "Calls, cursors and distinct live queries on this member that wait for a change.",
             context_.waiters.size());
  text.gauge("lockstep_service_long_reads", "Long reads that are running on this member.", context_.long_reads.running_count());
  text.gauge("lockstep_service_sessions", "Open sessions.", machine.tables().size(machine.schema().sessions()));
  text.gauge("lockstep_service_dead_rows", "Dropped or erased rows that this member has yet to delete from its store.",
             machine.tables().dead_rows().count());
  if (definition.keys_since != kNoVersion) {
    text.gauge("lockstep_service_idempotency_keys", "Stored idempotency keys.", machine.tables().size(machine.schema().keys()));
    text.gauge("lockstep_service_idempotency_keys_max", "The count from which new idempotency keys are refused.",
               definition.keys.count_max);
    text.gauge("lockstep_service_idempotency_key_bytes", "The size of the stored idempotency keys and their responses.",
               machine.expiring_bytes());
  }
  for (TableId table = 0; table < machine.tables().table_count(); ++table) {
    if (machine.tables().name(table).starts_with('$')) continue;
    text.gauge("lockstep_service_table_rows", "Rows in a table.", machine.tables().size(table), {{"table", machine.tables().name(table)}});
  }
  for (const lockstep::detail::IndexDefinition& index : definition.indexes) {
    text.gauge("lockstep_service_index_filling", "1 while an index is being filled.", machine.tables().size(index.fill),
               {{"index", machine.tables().name(index.entries)}});
  }
  for (const OutboxSender& sender : senders_) sender.add_metrics(text);
  add_crash_metrics(machine, text);
  add_work_metrics(unfinished_work(context_, senders_), text);
  machine.handlers().reports().add_to(text);
}

void RunningService::add_stored_metrics(node::MetricsText& text) {
  Machine& machine = context_.machine;
  if (context_.is_stopped) return;
  if (const base::Status read = add_migration_metrics(machine, text); !read) return context_.failure.on_read_failed(read.error());
  for (const lockstep::detail::Gauge& gauge : machine.schema().definition().gauges) {
    if (context_.is_stopped) return;
    const base::Result<std::optional<double>> value = machine.handlers().measure(gauge);
    if (!value) return context_.failure.on_read_failed(value.error());
    if (*value) text.add(node::MetricsText::Kind::gauge, machine.handlers().reports().exported_name(gauge.name), gauge.help, **value);
  }
}

// A service has no client that relies on etcd's backups, which may be of any age.
bool RunningService::checks_every_backup() const { return true; }

std::unique_ptr<node::BackupSource> RunningService::make_backup(base::EntryId applied) {
  return make_backup_source(applied, node::may_be_corrupt(context_.machine) ? kCorruptBackupVersion : kBackupVersion);
}

void RunningService::stop() {
  timer_.disarm();
  upgrade_.cancel();
  ticker_.stop();
  freer_.stop();
  context_.disks.on_leader(base::MemberId::none);
  crash_reporter_.stop();
  old_state_.stop();
  start_check_.stop();
  for (OutboxSender& sender : senders_) sender.stop();
  context_.held.stop();
  context_.long_reads.stop();
  if (context_.machine.handlers().watch() != nullptr) context_.machine.handlers().watch()->on_stopping();
}

node::RequestSummary RunningService::Observer::describe(std::string_view /*path*/, std::string_view /*bytes*/, std::size_t size,
                                                        std::string_view /*answer*/) const {
  node::RequestSummary summary;
  summary.size = static_cast<std::int64_t>(size);
  return summary;
}

bool RunningService::Observer::describe_operation(std::string_view path, std::string_view /*bytes*/, lockstep::records::Span& span) const {
  span.set_name(std::string(path.substr(path.rfind('/') + 1)));
  return path.substr(1).starts_with(schema_.definition().name + "/");
}

bool RunningService::Observer::waits_for_others(std::string_view path) const {
  const std::optional<std::size_t> method = schema_.find_method(path.substr(path.rfind('/') + 1));
  return method && may_take_long(schema_.definition().methods[*method]);
}

}  // namespace service
