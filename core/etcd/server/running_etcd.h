// core/etcd/server/running_etcd.h: etcd's parts of a member that exist while its replica runs, and the services and endpoints that it offers to clients.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/etcd/auth/password_queue.h"
#include "core/etcd/lease/lease_question.h"
#include "core/etcd/lease/lessor.h"
#include "core/etcd/maintenance/initial_check.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/tracing/kv_request_observer.h"
#include "core/etcd/ui/history.h"
#include "core/node/forwarding/leader_channel.h"
#include "core/node/request/running_application.h"

namespace etcd::inline lockstep_internal {

class Follower;

class RunningEtcd final : public node::RunningApplication {
 public:
  // All references outlive it.
  RunningEtcd(const node::MemberParts& parts, const ServerConfig& config, StateMachine& machine, PasswordQueue& passwords);
  LeaseContext& lease_context() { return lease_context_; }

 private:
  node::Context& context() override { return context_; }
  std::vector<std::unique_ptr<node::BackgroundTask>> make_tasks() override;
  node::RequestObserver& request_observer() override { return requests_; }
  void add_to(node::ClientPort& port) override;
  bool begin_initial_check(io::Completion& done) override;
  void on_initially_checked(base::Status status) { checked_->complete(std::move(status)); }
  base::Status on_serving() override;
  std::optional<node::ErrorId> refused_command(std::uint8_t kind) const override;
  void on_leader(base::MemberId leader) override { lessor_.on_leader(leader); }
  void add_metrics(node::MetricsText& text) override;
  void add_status(etcdserverpb::StatusResponse& response) override;
  bool has_data_for_backup() const override { return !context_.refused_by_standby(true); }
  // As in etcd. The backup has the alarms, so a cluster that is restored from it takes no write until an operator disarms them.
  bool checks_every_backup() const override { return false; }
  std::unique_ptr<node::BackupSource> make_backup(base::EntryId applied) override;
  void stop() override;
  void refuse_requests() override { lessor_.stop(); }
  void on_port_closing() override { history_->stop(); }

  PasswordQueue& passwords_;
  Callers callers_;
  ServiceContext context_;
  Lessor lessor_;
  node::LeaderChannel leader_channel_;
  LeaseContext lease_context_;
  KvRequestObserver requests_;
  std::optional<InitialCheck> initial_check_;
  io::Completion* checked_ = nullptr;
  History* history_ = nullptr;    // owned by the client port
  Follower* follower_ = nullptr;  // one of the tasks
  node::ClientPort* port_ = nullptr;
};

}  // namespace etcd
