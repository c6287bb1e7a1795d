#include "sim/service/scenario/service_run.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/service/protocol.h"
#include "lockstep/sessions.pb.h"
#include "sim/exemptions.h"
#include "sim/features.h"
#include "sim/node/archive/archive_clients.h"
#include "sim/node/backup/backup_clients.h"
#include "sim/node/checks/check_clients.h"
#include "sim/node/checks/round.h"
#include "sim/node/client/unfinished.h"
#include "sim/node/metrics/metrics_clients.h"
#include "sim/node/quota/quota_operators.h"
#include "sim/node/scenario/life.h"
#include "sim/node/scenario/node_run.h"
#include "sim/node/spans/span_clients.h"
#include "sim/oracles/state_oracle.h"
#include "sim/service/clients/client_program.h"
#include "sim/service/model/exceptions.h"
#include "sim/service/operators/crash_operator.h"
#include "sim/service/operators/editors.h"
#include "sim/service/operators/leader_movers.h"
#include "sim/service/oracles/backups.h"
#include "sim/service/oracles/change_comparison.h"
#include "sim/service/oracles/inspection.h"
#include "sim/service/oracles/oracle.h"
#include "sim/service/oracles/switch_oracle.h"
#include "sim/service/scenario/describer.h"
#include "sim/service/scenario/members.h"

namespace sim::service::inline lockstep_internal {

namespace {

// No wrong build starts within this time before the end of the faults. A member may wait for its peers for most of this time before it
// refuses.
constexpr base::Duration kNoWrongBuildBefore = std::chrono::seconds(12);

constexpr std::size_t kCommandOverheadBytes = 1024;  // at most, with the method's name and a key

// The clients that run the workload's actions.
class WorkloadClients final : public ClientKind {
 public:
  explicit WorkloadClients(const ClientContext& context) : context_(context), clients_(context.plan.clients) {}

  void use(Machines& machines) override { context_.machines = &machines; }

  base::Result<bool> take(const Operation& line) override {
    const base::Result<std::optional<Disturbance>> disturbance = parse_disturbance(line);
    if (!disturbance) return base::fail(disturbance.error());
    if (*disturbance) {
      clients_[line.client].disturbances.push_back(**disturbance);
      return true;
    }
    const base::Result<std::optional<Line>> parsed = parse_line(context_.workload, machines_of(context_.plan), line.what);
    if (!parsed) return base::fail(parsed.error());
    if (!*parsed) return base::fail(base::Code::invalid, "`" + line.what + "` is not a line of a service's run");
    clients_[line.client].lines.push_back(line);
    return true;
  }
  bool has(std::uint32_t client) const override { return !clients_[client].lines.empty() || !clients_[client].disturbances.empty(); }

  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override {
    context_.listener = setting.listener;
    clients_[setting.client].memory.caller = caller_name(setting.client);
    return std::make_unique<ClientProgram>(node, setting.client, setting.library, clients_[setting.client], context_);
  }

  void on_started(std::uint32_t machine) override { context_.oracle.on_member_started(machine); }

  std::optional<SystemUnderTest::Waiting> unanswered() const override {
    for (std::uint32_t client = 0; client < clients_.size(); ++client) {
      const ClientState& state = clients_[client];
      if (state.lines.empty() && !state.current) continue;
      if (context_.oracle.waits_for_space(client) && context_.findings.exempt(Exemption::limits_wait_for_alarm)) continue;
      return SystemUnderTest::Waiting{"client " + std::to_string(client) + " has not received its last responses",
                                      {.operation = state.current}};
    }
    return std::nullopt;
  }

  void set_version(std::uint32_t member, std::uint32_t version) { context_.versions[member] = version; }
  bool has_written_after_faults() const { return context_.has_written_after_faults; }

 private:
  ClientContext context_;
  std::vector<ClientState> clients_;
};

// A write that changes nothing, and that a follower must forward.
RoundRequest close_no_session() {
  lockstep::CloseSessionRequest request;
  request.set_id(::service::session_text(1));  // IDs are random
  return {::service::kCloseSessionPath, request.SerializeAsString()};
}

// The start of the keys in `$parked` that have this handler and reason.
std::string parked_prefix(const std::string& handler, const std::string& reason) {
  return lockstep::detail::encode(std::tuple(handler, reason, std::string()));
}

TracedApplication traced_service(const Definition& definition) {
  TracedApplication traced;
  for (const lockstep::detail::Method& method : definition.methods) {
    traced.operations.push_back({definition.name + "/" + method.name, method.name, method.is_write});
  }
  traced.parse = [](std::string_view call) -> base::Result<SendTraced> {
    if (call != kTracedCall)
      return base::fail(base::Code::invalid, "a service's run traces only `status`, not `" + std::string(call) + "`");
    return SendTraced([](OperationName /*name*/) { return TracedRequest{"/etcdserverpb.Maintenance/Status"}; });
  };
  return traced;
}

Workload for_one_run(Workload workload) {
  workload.unfixed_builds = std::make_shared<std::set<std::uint64_t>>();
  return workload;
}

class ServiceRun final : public NodeRun, private StoreSpace, private ApplicationPages {
 public:
  ServiceRun(const Plan& plan, const Workload& workload, const Settings& settings, Findings& findings)
      : NodeRun(plan, settings.options.config, versions_of(workload, plan), findings),
        has_crashes_(has_crash_lines(plan)),
        workload_(for_one_run(has_crashes_ ? exceptions_.plant(workload) : workload)),
        settings_(settings),
        findings_(findings),
        oracle_(plan, workload_, findings),
        backups_(plan, workload_, oracle_, findings) {
    const Definition& definition = workload.definition();
    const AlarmLog& alarms = oracle_.replay().alarms();
    const std::string path = "/" + definition.name + "/" + definition.methods.front().name;
    add_operators();
    add_kind<QuotaOperators>(plan, alarms, static_cast<StoreSpace&>(*this), findings);
    add_kind<UnfinishedClients>(plan, UnfinishedPaths{path, path});
    add_kind<BackupClients>(plan, backups_);
    const auto make_replaying = [this](const io::World& world) {
      return ::service::make_application(world, workload_.make_service(), settings_.options);
    };
    add_kind<ArchiveClients>(plan, make_replaying, findings);
    add_kind<CheckClients>(plan, alarms, [](base::LogIndex /*index*/) { return std::int64_t{0}; }, roster_, findings);
    add_kind<MetricsClients>(plan, alarms, static_cast<ApplicationPages&>(*this), roster_, findings);
    add_kind<RoundClients>(plan, std::vector{close_no_session()});
    add_kind<CrashOperators>(CrashOperators::Context{plan, bugs_, crashes_, oracle_});
    add_kind<Editors>(Editors::Context{plan, workload_, oracle_});
    add_kind<LeaderMovers>(plan);
    spans_ = &add_kind<SpanClients>(plan, traced_service(definition), findings);
    clients_ = &add_kind<WorkloadClients>(ClientContext{plan, workload, oracle_, findings});
  }

  // The other kinds recognize their lines by the first word, which an action or a method of the service may have as its name.
  base::Status take_line(const Operation& line) { return take(line, is_workload_line(line.what) ? clients_ : nullptr); }

  void use(Machines& machines) override {
    NodeRun::use(machines);
    bugs_.use(machines);
    oracle_.waits().report_to([&machines](const ClientWait& wait) { machines.on_waited(wait); });
  }
  // A real member keeps both notes in files.
  void on_disk_wiped(std::uint32_t member) override {
    bugs_.erase_note(member);
    notes_[member] = {};
  }

  // A cluster that waits for its operator makes no steady progress, and needs more snapshots and elections.
  std::optional<RecoveryRules> recovery_rules() const override { return has_crashes_ ? std::nullopt : NodeRun::recovery_rules(); }

  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& node, std::uint32_t /*member*/, MemberHost& host,
                                                     Findings& findings) override {
    return std::make_unique<Inspection>(node, oracle_, findings, host);
  }
  // A handler cannot be interrupted, and a step of a task is meant to read more rows than a cold disk gives in one turn.
  bool has_long_handlers() const override {
    const auto& tables = workload_.definition().tables;
    return std::any_of(tables.begin(), tables.end(), std::mem_fn(&lockstep::detail::TableDefinition::has_tasks));
  }
  RunDescriber* teller() override { return &describer_; }
  bool has_written_in_calm() const override { return clients_->has_written_after_faults(); }

  void at_end(Findings& findings) override {
    NodeRun::at_end(findings);
    oracle_.at_end(now());
  }

  void report_features(Findings& findings) const override {
    NodeRun::report_features(findings);
    Counts all = counts();
    const auto is_crash = [](const auto& count) { return count.first.starts_with("handler_crashes_in_"); };
    findings.on_feature(Feature::crashing_handlers, std::ranges::any_of(all, is_crash));
    findings.on_feature(Feature::authentication, workload_.definition().authenticator && all["sent"] > 0);
    findings.on_feature(Feature::timers, all["timers_fired"] > 0);
    findings.on_feature(Feature::tasks, all["task_steps"] > 0);
    findings.on_feature(Feature::outboxes, all["outbox_first_attempts"] > 0);
    findings.on_feature(Feature::streams, all["stream_messages"] > 0);
    findings.on_feature(Feature::index_fills, all["index_fill_steps"] > 0);
    findings.on_feature(Feature::migrations, all["migration_steps"] > 0);
    findings.on_feature(Feature::drops, all["drops_with_rows"] > 0);
    findings.on_feature(Feature::edits, all["edits_applied"] > 0);
    findings.on_feature(Feature::idempotency_keys, all["writes_with_keys"] > 0);
    findings.on_feature(Feature::wrong_builds, all["wrong_builds_refused"] > 0);
  }

  Counts counts() const override {
    Counts counts = NodeRun::counts();
    counts.insert(oracle_.counts().begin(), oracle_.counts().end());
    if (exceptions_.count() > 0) counts["handler_exceptions"] = exceptions_.count();
    counts.insert(backups_.counts().begin(), backups_.counts().end());
    if (oracle_.replay().version() > oracle_.replay().first_version()) counts["upgrades"] = 1;
    return counts;
  }

 private:
  std::unique_ptr<MemberSetup> set_up(std::uint32_t member, const node::Config& config, std::uint32_t level) override {
    Settings settings = settings_;
    settings.options.config = config;
    settings.options.config.tracing = spans_->tracing_of(member);
    settings.options.tuning.peer.further_fields = further_fields_of(plan_, member);
    settings.keys = key_options_of(plan_, workload_.definition());
    clients_->set_version(member, level);
    auto outside = std::make_unique<Outside>(plan_, oracle_, [this] { return now(); });
    const std::uint32_t build = bugs_.start_process(member);
    settings.options.config.build = "build " + std::to_string(build);
    changes_.on_start(config.name);
    const bool is_unfixed = choose_release(member, level, settings);
    if (plan_.spares == 0 && plan_.scenario != kLifeScenario) crashes_.on_build(config.name, hash_of_build(settings));
    MemberEvents events = events_of(member, build);
    if (has_crashes_)
      events.plant = [this, text = "in " + settings.options.config.build + " of " + config.name](Definition& own) {
        exceptions_.plant(own, text);
      };
    if (plan_.scenario == kLifeScenario) deploy(member, settings, events);
    if (is_unfixed) workload_.unfixed_builds->insert(hash_of_build(settings));
    events.on_starting = std::bind_front(&HandlerBugs::read_note, &bugs_, member, hash_of_build(settings));
    return set_up_service(workload_, std::move(settings), level, std::move(outside), std::move(events));
  }

  static std::uint64_t hash_of_build(const Settings& settings) {
    return base::hash64(settings.options.config.build + settings.options.libraries);
  }

  // Returns whether the process lacks the workload's fixes. Within one version, any start before the rollout may have either release.
  bool choose_release(std::uint32_t member, std::uint32_t version, Settings& settings) const {
    if (workload_.fixed_handlers.empty()) return false;
    const std::uint32_t previous_version = lockstep::detail::definition_of(*workload_.make_previous()).version;
    const bool is_early = now() < std::chrono::milliseconds(size_or(plan_, kUpgradeAtSize, 0));
    const bool is_drawn = base::mix64(plan_.seed + member, static_cast<std::uint64_t>(now().count())) % 3 != 0;
    settings.has_fixes = previous_version < workload_.definition().version ? previous_version < version : !is_early || !is_drawn;
    if (!settings.has_fixes) settings.options.config.build += " without fixes";
    return !settings.has_fixes;
  }

  // Gives the process its machine's note, and perhaps a wrong build.
  void deploy(std::uint32_t member, Settings& settings, MemberEvents& events) {
    const auto draw = [&](std::uint64_t choice) {
      return base::mix64(base::mix64(plan_.seed + member, choice), static_cast<std::uint64_t>(now().count()));
    };
    // A power loss brings back a note that the kernel has written earlier.
    Notes& notes = notes_[member];
    if (draw(0) % 4 == 0) notes.on_disk = notes.in_memory;
    if (draw(0) % 16 == 1) notes.in_memory = notes.on_disk;
    events.note = &notes.in_memory;

    if (now() + kNoWrongBuildBefore > plan_.faults_until || draw(1) % 100 >= size_or(plan_, kWrongBuildsSize, 0)) return;
    // Only a kill leaves much to replay, so that kind has a larger share.
    auto kind = draw(2) % 3 == 0 ? WrongBuild::Kind::write : static_cast<WrongBuild::Kind>(draw(3) % (WrongBuild::kKindCount - 1));
    // The last kind has a draw of its own, so that most starts of a regression trace keep their builds.
    if (draw(5) % 10 == 0) kind = WrongBuild::Kind::late_hook;
    events.wrong_build = WrongBuild::make(kind, notes.in_memory.read(), oracle_, findings_);
    if (events.wrong_build == nullptr) return;
    if (kind == WrongBuild::Kind::index && size_or(plan_, kOneWrongRowSize, 0) > 0) {
      events.wrong_build->limit_to_one_row();
      if (draw(6) % 4 != 0) events.wrong_build->slow_down(settings.options.limits);
    }
    settings.options.libraries = "wrong " + std::to_string(draw(4));
    events.on_change = [wrong = events.wrong_build, right = events.on_change](const std::string& table, std::string_view key, auto value) {
      if (wrong->on_change(key)) right(table, key, value);
    };
  }

  bool may_postpone_upgrade() override {
    const Replay& replay = oracle_.replay();
    if (replay.does_drop_wait() && findings_.exempt(Exemption::drop_waits_for_work)) return true;
    return (replay.has_timer_without_space() || replay.has_alarm(etcdserverpb::CORRUPT)) &&
           findings_.exempt(Exemption::limits_wait_for_alarm);
  }

  MemberEvents events_of(std::uint32_t member, std::uint32_t build) {
    const std::string name = member_name(member);
    MemberEvents events;
    events.on_damaged = [this] { oracle_.on_late_fault(now()); };
    events.on_change = std::bind_front(&ChangeComparison::on_change, &changes_, name);
    events.on_ended = std::bind_front(&HandlerBugs::on_process_ended, &bugs_, member);
    events.crashes = std::bind_front(&HandlerBugs::strike, &bugs_, member, build);
    events.on_returned = [this, member](const ::service::RunningHandler& handler) {
      if (!handler.record) return;
      bugs_.on_returned(member);
      crashes_.on_returned_at(member, *handler.record);
    };
    return events;
  }

  std::unique_ptr<io::sim::Program> start_with(io::sim::Node& node, ClientSetting setting) override {
    setting.listener = describer_.listener();
    return NodeRun::start_with(node, std::move(setting));
  }

  void replay(const base::Entry& entry) override {
    crashes_.on_committed(entry);
    oracle_.on_committed(entry, now());
    switch_.on_committed(entry.id.index, node::Level{oracle_.replay().level()});
  }

  void on_event(std::string_view name, const io::Event& event) override {
    switch_.on_event(name, event);
    const auto* const entry = std::get_if<io::Appended>(&event);
    if (entry == nullptr) return;
    for (std::uint32_t member = 0; has_crashes_ && member < machines_of(plan_); ++member) {
      if (member_name(member) == name) bugs_.check_records(member);
    }
    oracle_.limits().on_appended(name, entry->id);
  }

  void on_applied(std::string_view name, base::LogIndex index) override {
    const std::string member(name);
    oracle_.limits().on_applied(name, index);
    const bool is_first = !changes_.was_applied(index);
    const std::string difference = changes_.on_applied(member, index);
    if (is_first) oracle_.on_first_applied(index, changes_.first_changes(index));
    if (difference.empty()) return;
    findings_.safety(StateOracle::kName,
                     "member " + member + " applied entry " + to_text(index) + " with a different result than when it was first applied (" +
                         describer_.entry_words(index) + ": " + difference + ")",
                     {.member = member, .index = index});
  }

  // Each entry also writes the header, and may write a session with its response.
  StoreGrowth growth_of(const base::Entry& entry) override {
    StoreGrowth growth{entry.bytes().size(), 2};
    for (; const Replay::Effect* const effect = oracle_.effect_of(grown_until_.next()); grown_until_ = grown_until_.next()) {
      growth.bytes += effect->answer.response.size();
      growth.rows += effect->changes.size();
      for (const Change& change : effect->changes) growth.bytes += change.key.size() + (change.value ? change.value->size() : 0);
    }
    growth.request_bytes_max = oracle_.request_bytes_max() + kCommandOverheadBytes;
    return growth;
  }

  bool listens_while_starting() const override { return true; }

  std::string fault_in_metrics(const MetricSamples& samples, base::LogIndex applied) const override {
    Tables expected = *oracle_.rows_at(applied);
    std::map<std::string, std::string> tables = {{"lockstep_service_sessions", "$sessions"}};  // by sample
    for (const lockstep::detail::TableDefinition& table : oracle_.definition().tables) {
      // The previous release may lack a table.
      const std::string sample = "lockstep_service_table_rows{table=\"" + table.name + "\"}";
      if (samples.contains(sample)) tables[sample] = table.name;
    }
    for (const lockstep::detail::IndexDefinition& index : oracle_.definition().indexes) {
      const std::string sample = "lockstep_service_index_filling{index=\"" + oracle_.definition().tables[index.entries].name + "\"}";
      if (samples.contains(sample)) tables[sample] = oracle_.definition().tables[index.fill].name;
    }
    if (!expected["$keys"].empty()) tables["lockstep_service_idempotency_keys"] = "$keys";
    std::map<std::string, std::int64_t> values = {{"lockstep_service_version", oracle_.version_at(applied)}};
    for (const auto& [sample, table] : tables) values[sample] = std::ssize(expected[table]);
    for (const auto& [sample, count] : values) {
      if (sample_of(samples, sample) == count) continue;
      return sample + " is " + std::to_string(sample_of(samples, sample)) + ", but the log gives " + std::to_string(count) + " at entry " +
             base::to_text(applied);
    }
    return hidden_work(samples, expected);
  }

  // `doctor` makes a finding of each of these samples, so stuck work must have one.
  std::string hidden_work(const MetricSamples& samples, Tables& expected) const {
    const auto count_of = [&samples](const std::string& kind) {
      std::int64_t sum = 0;
      for (const auto& sample : samples) {
        if (sample.first.starts_with("lockstep_service_unfinished_work{kind=\"" + kind + "\"")) sum += sample_of(samples, sample.first);
      }
      return sum;
    };
    const Definition& definition = oracle_.definition();
    const auto is_stuck = [&](const lockstep::detail::IndexDefinition& index) {
      const std::string& task = definition.tables[index.fill].name;
      const auto has_failed = [&task](const auto& row) {
        return row.first.starts_with(parked_prefix(task, "error")) || row.first.starts_with(parked_prefix(task, "crash"));
      };
      const bool is_stopped = expected[task].empty() || std::ranges::any_of(expected["$parked"], has_failed);
      return expected[definition.tables[index.state].name].contains("fill") && is_stopped;
    };
    if (count_of("index") != std::ranges::count_if(definition.indexes, is_stuck)) return "the metrics hide an index that nothing fills";
    const auto parked_count =
        std::ranges::count_if(expected["$parked"], [](const auto& row) { return is_failed_work("$parked", row.first); });
    return count_of("failed") + count_of("hook") != std::ssize(expected["$failed"]) + parked_count ? "the metrics hide work that has failed"
                                                                                                   : "";
  }

  const bool has_crashes_;
  Exceptions exceptions_{[this] { return now() < plan_.faults_until; }};
  const Workload workload_;
  const Settings settings_;
  Findings& findings_;
  ServiceOracle oracle_;
  CrashOracle crashes_{machines_of(plan_), findings_, oracle_.counts()};
  SwitchOracle switch_{findings_, oracle_.counts()};
  HandlerBugs bugs_{plan_, oracle_, crashes_, exceptions_, [this] { return now(); }};
  base::LogIndex grown_until_;  // the last entry whose rows growth_of() has counted
  ChangeComparison changes_{workload_.definition()};
  struct Notes {
    ::service::AppliedNote in_memory;
    ::service::AppliedNote on_disk;
  };
  std::map<std::uint32_t, Notes> notes_;  // by machine
  ServiceDescriber describer_{oracle_};
  ServiceBackups backups_;
  SpanClients* spans_ = nullptr;        // one of the kinds
  WorkloadClients* clients_ = nullptr;  // one of the kinds
};

}  // namespace

base::Result<std::unique_ptr<SystemUnderTest>> make_run(const Plan& plan, const Workload& workload, Findings& findings) {
  const base::Result<Settings> settings = settings_of(plan);
  if (!settings) return base::fail(settings.error());
  auto run = std::make_unique<ServiceRun>(plan, workload, *settings, findings);
  for (const Operation& line : plan.operations) {
    if (base::Status taken = run->take_line(line); !taken) return base::fail(taken.error());
  }
  return run;
}

}  // namespace sim::service
