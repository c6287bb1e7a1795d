#include "apps/lockstepd/authentication_warning.h"

#include <utility>
#include <vector>

#include "core/etcd/state/state_machine.h"
#include "core/node/backup/backup_source.h"

namespace lockstepd {
namespace {

// Both classes must forward every method of their interface, also those with a default.
class WarningMember final : public node::RunningApplication {
 public:
  WarningMember(std::unique_ptr<node::RunningApplication> etcd, const etcd::StateMachine& machine, io::Observer& observer,
                std::string warning)
      : etcd_(std::move(etcd)), machine_(machine), observer_(observer), warning_(std::move(warning)) {}

  // Until the member has caught up, its store may lack the entry that enabled authentication.
  base::Status on_serving() override {
    if (!machine_.users().is_enabled()) observer_.log(io::Level::warn, warning_);
    return etcd_->on_serving();
  }

  node::Context& context() override { return etcd_->context(); }
  std::vector<std::unique_ptr<node::BackgroundTask>> make_tasks() override { return etcd_->make_tasks(); }
  const node::AgreedLevel* own_level() const override { return etcd_->own_level(); }
  node::RequestObserver& request_observer() override { return etcd_->request_observer(); }
  void add_to(node::ClientPort& port) override { etcd_->add_to(port); }
  bool begin_initial_check(io::Completion& done) override { return etcd_->begin_initial_check(done); }
  std::optional<node::ErrorId> refused_command(std::uint8_t kind) const override { return etcd_->refused_command(kind); }
  void on_leader(base::MemberId leader) override { etcd_->on_leader(leader); }
  void on_state_difference(base::MemberId member, base::LogIndex last_equal) override { etcd_->on_state_difference(member, last_equal); }
  void add_metrics(node::MetricsText& text) override { etcd_->add_metrics(text); }
  void add_status(etcdserverpb::StatusResponse& response) override { etcd_->add_status(response); }
  std::unique_ptr<node::BackupSource> make_backup(base::EntryId applied) override { return etcd_->make_backup(applied); }
  void stop() override { etcd_->stop(); }
  void refuse_requests() override { etcd_->refuse_requests(); }
  void on_port_closing() override { etcd_->on_port_closing(); }

 private:
  const std::unique_ptr<node::RunningApplication> etcd_;
  const etcd::StateMachine& machine_;
  io::Observer& observer_;
  const std::string warning_;
};

class WarningApplication final : public node::Application {
 public:
  WarningApplication(std::unique_ptr<node::Application> etcd, io::Observer& observer, std::string warning)
      : etcd_(std::move(etcd)), observer_(observer), warning_(std::move(warning)) {}

  std::string_view name() const override { return etcd_->name(); }
  const node::Config& config() const override { return etcd_->config(); }
  const node::Tuning& tuning() const override { return etcd_->tuning(); }
  node::Machine& machine() override { return etcd_->machine(); }
  void on_starting() override { etcd_->on_starting(); }
  void add_to(node::PeerService& peers) override { etcd_->add_to(peers); }
  base::Status check_opened() override { return etcd_->check_opened(); }
  bool wait_for_workers(io::Completion& done) override { return etcd_->wait_for_workers(done); }

  std::unique_ptr<node::RunningApplication> run(const node::MemberParts& parts) override {
    return std::make_unique<WarningMember>(etcd_->run(parts), static_cast<const etcd::StateMachine&>(machine()), observer_, warning_);
  }

 private:
  const std::unique_ptr<node::Application> etcd_;
  io::Observer& observer_;
  const std::string warning_;
};

}  // namespace

std::unique_ptr<node::Application> with_authentication_warning(std::unique_ptr<node::Application> etcd, io::Observer& observer,
                                                               std::string warning) {
  return std::make_unique<WarningApplication>(std::move(etcd), observer, std::move(warning));
}

}  // namespace lockstepd
