// core/node/request/running_application.h: the interface of the application's parts that exist while the replica runs.
//
// server/application.h creates it. The methods are listed in the order in which a member first calls them.
#pragma once

#include <memory>
#include <vector>

#include "core/base/ids.h"
#include "core/node/request/background_task.h"
#include "core/node/request/context.h"
#include "io/completion.h"

namespace lockstep {
class UpgradeStatus;
}  // namespace lockstep

namespace node::inline lockstep_internal {

struct AgreedLevel;
class BackupSource;
class ClientPort;
class MetricsText;
class RequestObserver;

class RunningApplication {
 public:
  virtual ~RunningApplication() = default;

  virtual Context& context() = 0;
  // The node adds its own tasks after these.
  virtual std::vector<std::unique_ptr<BackgroundTask>> make_tasks() = 0;
  // A level of the application's own, which a new cluster sets after the feature level; null if it has none.
  virtual const AgreedLevel* own_level() const { return nullptr; }
  // This member may still refuse its build, so it must not propose a level that would forbid the previous one.
  virtual bool may_refuse_build() const { return false; }
  virtual RequestObserver& request_observer() = 0;
  // Registers the application's gRPC methods and HTTP endpoints.
  virtual void add_to(ClientPort& port) = 0;
  // Asked of a member that has run before, before it serves clients. If this returns true, `done` follows unless stop() comes first, and an
  // error stops the member.
  virtual bool begin_initial_check(io::Completion& /*done*/) { return false; }

  // The client port listens for administrators, because the cluster stays below the floor (cluster/founding.h). Called at most once.
  virtual void on_held_below_floor() {}
  // The member has caught up, and its client port listens. An error stops it.
  virtual base::Status on_serving() { return {}; }
  // Why no client may propose a command of this kind now.
  virtual std::optional<ErrorId> refused_command(std::uint8_t /*kind*/) const { return std::nullopt; }
  // Is called like BackgroundTask::on_leader(), after all tasks have been notified.
  virtual void on_leader(base::MemberId /*leader*/) {}
  // The next feature level makes all members rely on the leader's state, so it must wait while any may have diverged.
  virtual bool needs_equal_states_for_level() const { return false; }
  virtual void add_metrics(MetricsText& text) = 0;
  // Adds the metrics for which it may have to read the disk.
  virtual void add_stored_metrics(MetricsText& /*text*/) {}
  virtual void add_status(etcdserverpb::StatusResponse& /*response*/) {}
  virtual void add_upgrade_status(lockstep::UpgradeStatus& /*status*/) const {}
  // Returns false while a new cluster, or a standby before its first copy, serves only administrators.
  virtual bool has_data_for_backup() const { return true; }
  // Whether a member refuses a backup that may lack acknowledged writes, even if the client does not request that check
  // (maintenance/snapshot_operation.h).
  virtual bool checks_every_backup() const = 0;
  // Creates a backup source for the store's rows as they are after the entry `applied`. If the member may be corrupt, the file says so.
  virtual std::unique_ptr<BackupSource> make_backup(base::EntryId applied) = 0;

  // The member is stopping, so nothing that takes long may start or continue. Each of these may be called twice.
  virtual void stop() {}
  // The replica accepts no more requests.
  virtual void refuse_requests() {}
  // The client port's servers are about to be destroyed.
  virtual void on_port_closing() {}
};

}  // namespace node
