#include "sim/etcd/scenario/etcd_member.h"

#include <optional>
#include <span>
#include <utility>
#include <variant>

#include "core/api/level.pb.h"
#include "core/etcd/command.h"
#include "core/etcd/redaction/redaction.h"
#include "core/etcd/server/server.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "sim/node/scenario/simulated_tools.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

// Reports to the auth oracle how far the member has applied the log, and when it forgets its logins.
class AppliedObserver final : public io::Observer {
 public:
  AppliedObserver(const io::World& outer, std::uint32_t machine, MemberStates& members)
      : outer_(outer), machine_(machine), members_(members) {}
  void on_event(const io::Event& event) override;
  void reached(base::Mark mark) override { outer_.observer.reached(mark); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    outer_.observer.log(level, message, fields);
  }

 private:
  const io::World& outer_;
  const std::uint32_t machine_;
  MemberStates& members_;
};

void AppliedObserver::on_event(const io::Event& event) {
  if (const auto* const applied = std::get_if<io::Applied>(&event)) members_.on_applied(machine_, applied->id.index);
  if (const auto* const recovered = std::get_if<io::Recovered>(&event)) members_.on_recovered(machine_, recovered->store.applied);
  if (const auto* const installed = std::get_if<io::Installed>(&event)) {
    members_.on_applied(machine_, installed->last.index);
    members_.on_logins_forgotten(machine_);
  }
  outer_.observer.on_event(event);
}

class EtcdMember final : public MemberSetup {
 public:
  EtcdMember(::etcd::ServerConfig config, std::uint32_t machine, RunningServers& running, AuthClients* users)
      : config_(std::move(config)), machine_(machine), running_(running), users_(users) {}
  ~EtcdMember() override { running_.end(machine_); }

  std::unique_ptr<node::Application> make_application(const io::World& world) const override {
    ::etcd::ServerConfig config = config_;
    config.tools = std::make_shared<SimulatedTools>();
    return ::etcd::make_application(world, std::move(config));
  }
  const io::World& world(const io::World& outer) override {
    if (users_ == nullptr) return outer;
    observer_.emplace(outer, machine_, users_->members());
    return world_.emplace(io::World{outer.clock, outer.loop, outer.disk, outer.network, outer.random, outer.workers, *observer_});
  }
  CertificateOf certificates() const override {
    if (users_ == nullptr) return {};
    return [users = users_](std::uint32_t client) { return users->certificate_of(client); };
  }
  // A third of the recordings keep every byte, a third have placeholders for secrets (as in a daemon), and a third also have placeholders
  // for values (as in an export).
  std::shared_ptr<io::Redaction> draw_redaction(io::Random& chance) const override {
    using ::etcd::redaction::Scope;
    const std::uint64_t drawn = io::below(chance.draw("tape-blanking", {}), 3);
    if (drawn == 0) return nullptr;
    return std::make_shared<::etcd::redaction::Redaction>(drawn == 1 ? Scope::secrets : Scope::secrets_and_values);
  }

  void on_starting(const node::Server& server) override {
    if (users_ != nullptr) users_->members().on_started(machine_);
    running_.begin(machine_, server);
  }
  void on_ready() override {
    if (users_ != nullptr) users_->members().on_logins_forgotten(machine_);
  }

 private:
  const ::etcd::ServerConfig config_;
  const std::uint32_t machine_;
  RunningServers& running_;
  AuthClients* const users_;
  std::optional<AppliedObserver> observer_;
  std::optional<io::World> world_;
};

LevelUse level_use_of(std::string_view bytes) {
  const std::optional<::etcd::CommandView> command = ::etcd::decode_command(bytes);
  if (!command) return {};  // the KV oracle reports this
  LevelUse use;
  lockstep::FeatureLevel raised;
  if (command->kind == ::etcd::CommandKind::raise_level && node::parse(raised, command->message)) use = {raised.level(), raised.level()};
  return use;
}

}  // namespace

Levels feature_levels() {
  return {previous_level(), node::to_number(node::kNewestLevel), level_use_of, "use the version that wrote it", true};
}

std::unique_ptr<MemberSetup> set_up_etcd(::etcd::ServerConfig config, std::uint32_t machine, RunningServers& running, AuthClients* users) {
  return std::make_unique<EtcdMember>(std::move(config), machine, running, users);
}

}  // namespace sim::etcd
