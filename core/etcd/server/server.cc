#include "core/etcd/server/server.h"

#include <optional>
#include <string>
#include <utility>

#include "core/etcd/auth/password_queue.h"
#include "core/etcd/import/import_record.h"
#include "core/etcd/peer_paths.h"
#include "core/etcd/server/options.h"
#include "core/etcd/server/peer_methods.h"
#include "core/etcd/server/running_etcd.h"
#include "core/node/server/application.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

namespace {

class Etcd final : public node::Application {
 public:
  Etcd(const io::World& world, ServerConfig config)
      : world_(world),
        config_(std::move(config)),
        machine_(world_, node::store_options(config_.tuning), compaction_pace(config_), config_.understood_level,
                 config_.tuning.slice_steps_max, config_.tuning.limits),
        passwords_(world_.workers, config_.auth.bcrypt_cost, config_.tuning.limits.password_tasks) {}

  std::string_view name() const override { return "etcd"; }
  const node::Config& config() const override { return config_; }
  const node::Tuning& tuning() const override { return config_.tuning; }
  node::Machine& machine() override { return machine_; }

  void on_starting() override {
    world_.observer.log(io::Level::info, "starting an etcd server",
                        {{"etcd-version", node::kEtcdVersion}, {"name", std::string_view(config_.name)}});
  }

  void add_to(node::PeerService& peers) override {
    peer_methods_.add_to(peers);
    peers.server().add_unary(kPeerImportPath, import_record_);
  }

  base::Status check_opened() override {
    const std::string& cluster_version = machine_.members().cluster_version();
    const std::optional<node::Version> version = node::parse_version(cluster_version);
    if (version && *version > *node::parse_version(node::kClusterVersion)) {
      return base::fail(base::Code::invalid, "cluster cannot be downgraded: its version is " + cluster_version +
                                                 ", and this server supports versions up to " + std::string(node::kClusterVersion));
    }
    return {};
  }

  std::unique_ptr<node::RunningApplication> run(const node::MemberParts& parts) override {
    auto running = std::make_unique<RunningEtcd>(parts, config_, machine_, passwords_);
    peer_methods_.begin(running->lease_context());
    return running;
  }

  // The calls have ended, but worker threads may still be hashing their passwords.
  bool wait_for_workers(io::Completion& done) override {
    if (!passwords_.is_busy()) return false;
    passwords_.wait(done);
    return true;
  }

 private:
  const io::World world_;
  const ServerConfig config_;
  StateMachine machine_;
  PeerMethods peer_methods_;
  ImportRecord import_record_{world_.disk};
  PasswordQueue passwords_;
};

}  // namespace

std::unique_ptr<node::Application> make_application(const io::World& world, ServerConfig config) {
  return std::make_unique<Etcd>(world, std::move(config));
}

Server::Server(const io::World& world, ServerConfig config, node::ServerListener& listener, node::HostNames* names,
               node::ClusterFinder* finder)
    : node::Server(world, make_application(world, std::move(config)), listener, names, finder) {}

}  // namespace etcd
