#include "sim/service/scenario/members.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "core/service/command.h"
#include "core/service/request/callers.h"
#include "sim/node/scenario/simulated_tools.h"
#include "sim/node/sizes/sizes.h"
#include "sim/service/clients/call_relay.h"
#include "sim/service/model/call.h"

namespace sim::service::inline lockstep_internal {

namespace {

// Passes each handler of one process to the simulator's own watch, and lets it crash.
class ProcessWatch final : public ::service::HandlerWatch {
 public:
  ProcessWatch(::service::HandlerWatch* outer, const MemberEvents& events, io::Disk& disk)
      : outer_(outer), events_(events), on_ended_(events.on_ended), disk_(disk) {}

  ~ProcessWatch() override {
    if (note_at_death_) *events_.note = *note_at_death_;
    on_ended_();
  }

  ::service::AppliedNote* applied_note() override { return events_.note; }

  void enter(const ::service::RunningHandler& handler) override {
    running_ = &handler;
    // A simulated process can die only within a turn, and a long read runs in a job.
    const bool is_in_job = handler.may_block && handler.role == ::service::HandlerRole::method;
    is_dead_ = is_dead_ || (!is_in_job && events_.crashes(handler, disk_));
    if (is_dead_ && !note_at_death_ && events_.note != nullptr) note_at_death_ = *events_.note;
    if (outer_ != nullptr) outer_->enter(handler);
  }
  void leave() override {
    if (outer_ != nullptr) outer_->leave();
    if (!is_dead_) events_.on_returned(*running_);
  }

 private:
  ::service::HandlerWatch* const outer_;
  const MemberEvents& events_;
  const std::function<void()> on_ended_;
  io::Disk& disk_;
  const ::service::RunningHandler* running_ = nullptr;
  bool is_dead_ = false;  // the rest of its last turn has no effect
  std::optional<::service::AppliedNote> note_at_death_;
};

class ServiceMember final : public MemberSetup {
 public:
  ServiceMember(const Workload& workload, Settings settings, std::uint32_t version, std::unique_ptr<Outside> outside, MemberEvents events)
      : workload_(workload), settings_(std::move(settings)), version_(version), outside_(std::move(outside)), events_(std::move(events)) {}

  std::unique_ptr<lockstep::Service> make_service() const {
    std::unique_ptr<lockstep::Service> service = workload_.make_previous ? workload_.make_previous() : nullptr;
    if (service == nullptr || settings_.has_fixes || lockstep::detail::definition_of(*service).version < version_)
      service = workload_.make_service();
    Definition& definition = lockstep::detail::definition_of(*service);
    // A release adds or_else() as a fix, so its earlier versions lacked that.
    for (lockstep::detail::MigrationDefinition& migration : definition.migrations) {
      if (definition.version == version_ || migration.since > version_) continue;
      migration.functions.resize(1);
      migration.declared.fallback_count = 0;
    }
    definition.version = version_;
    std::erase_if(definition.methods, [this](const lockstep::detail::Method& method) { return method.since > version_; });
    definition.session_timeout = settings_.session_timeout.value_or(definition.session_timeout);
    if (definition.keys_since > version_) definition.keys_since = lockstep::detail::kNoVersion;
    definition.keys = settings_.keys.value_or(definition.keys);
    return service;
  }

  std::unique_ptr<node::Application> make_application(const io::World& world) const override {
    std::unique_ptr<lockstep::Service> service = make_service();
    Definition& definition = lockstep::detail::definition_of(*service);
    outside_->connect(definition);
    if (events_.plant) events_.plant(definition);
    if (events_.wrong_build != nullptr) events_.wrong_build->change(definition, world);
    ::service::Options options = settings_.options;
    if (definition.authenticator) options.admins = {std::string(kAdministrator)};
    else options.is_admin_peer = may_be_operator;
    options.config.host_whitelist = {"m", "member"};  // the hosts in the simulated HTTP requests
    options.make_service = [this] { return make_service(); };
    options.has_edits = true;
    options.checks_invariants = true;
    options.config.tools = std::make_shared<SimulatedTools>();
    // The replay of a recording must not count twice.
    if (!world.random.replay_hook().is_replaying()) {
      options.handler_watch = watch_;
      options.on_change = events_.on_change;
    }
    // A recording would lack the calls in the process. Only a recorded process has another loop than its machine.
    if (relay_ != nullptr && &world.loop == machine_loop_) {
      options.local_port = relay_->port();
      relay_->listen(options.config.name);
    }
    return ::service::make_application(world, std::move(service), std::move(options));
  }

  const io::World& world(const io::World& machine) override {
    events_.on_starting(machine.disk);
    watch_ = std::make_shared<ProcessWatch>(workload_.watch(), events_, machine.disk);
    machine_loop_ = &machine.loop;
    if (settings_.idle_local_clients > 0)
      relay_ = std::make_unique<CallRelay>(machine, workload_.definition(), settings_.idle_local_clients);
    return outside_->wrap(events_.wrong_build != nullptr ? events_.wrong_build->wrap(machine) : machine);
  }
  std::shared_ptr<io::Redaction> draw_redaction(io::Random& /*chance*/) const override {
    return workload_.definition().authenticator ? std::make_shared<::service::CredentialRedaction>() : nullptr;
  }
  CertificateOf certificates() const override { return caller_name; }
  void on_damaged() override { events_.on_damaged(); }
  void on_ready() override {
    if (events_.wrong_build != nullptr) events_.wrong_build->on_ready();
  }
  bool on_refused(const base::Error& error) override {
    if (events_.wrong_build == nullptr || !events_.wrong_build->on_refused(error)) return false;
    events_.on_damaged();
    return true;
  }

 private:
  const Workload& workload_;
  const Settings settings_;
  const std::uint32_t version_;
  const std::unique_ptr<Outside> outside_;
  const MemberEvents events_;
  std::shared_ptr<ProcessWatch> watch_;  // from world() on
  const io::Loop* machine_loop_ = nullptr;
  std::unique_ptr<CallRelay> relay_;  // null: the plan has no calls in the process
};

}  // namespace

std::uint32_t first_version_of(const Workload& workload) {
  const std::uint32_t own = workload.definition().oldest_version;
  return workload.make_previous ? std::max(own, lockstep::detail::definition_of(*workload.make_previous()).oldest_version) : own;
}

Levels versions_of(const Workload& workload, const Plan& plan) {
  const Definition& definition = workload.definition();
  const std::uint32_t previous = workload.make_previous ? lockstep::detail::definition_of(*workload.make_previous()).version
                                                        : std::max(definition.version - 1, definition.oldest_version);
  const auto oldest = static_cast<std::uint32_t>(std::min<std::uint64_t>(size_or(plan, kOldVersionSize, previous), definition.version));
  const auto use_of = [&definition](std::string_view bytes) -> LevelUse {
    const std::optional<::service::Command> command = ::service::decode(bytes);
    if (!command) return {};
    if (command->kind == ::service::CommandKind::set_version) {
      const auto version = static_cast<std::uint32_t>(command->number);
      const base::Result<::service::StoredSchema> schema = ::service::parse_schema(::service::schema_in(command->payload));
      return {version, version, schema ? schema->builds.back().version : 0};
    }
    const bool is_call = command->kind == ::service::CommandKind::call;
    const lockstep::detail::Method* const method = is_call ? find_method(definition, command->name) : nullptr;
    return {method != nullptr ? method->since : 0};
  };
  return {oldest, definition.version, use_of, "run a later build"};
}

std::unique_ptr<MemberSetup> set_up_service(const Workload& workload, Settings settings, std::uint32_t version,
                                            std::unique_ptr<Outside> outside, MemberEvents events) {
  return std::make_unique<ServiceMember>(workload, std::move(settings), version, std::move(outside), std::move(events));
}

std::string caller_name(std::uint32_t client) { return "c" + std::to_string(client); }

}  // namespace sim::service
