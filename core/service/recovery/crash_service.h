// core/service/recovery/crash_service.h: shows crashes to operators: the gRPC service lockstep.Crashes, metrics, and errors in the status.
#pragma once

#include <functional>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/node/metrics/metrics_text.h"
#include "core/node/pool.h"
#include "core/node/request/write_operation.h"
#include "core/service/recovery/admin_handler.h"
#include "core/service/recovery/recovery.h"
#include "core/service/recovery/unfinished_work.h"
#include "core/service/recovery/work_retry.h"

namespace service::inline lockstep_internal {

class CrashService {
 public:
  CrashService(CallContext& context, CrashRecovery& recovery, const std::list<OutboxSender>& senders)
      : context_(context), recovery_(recovery), senders_(senders) {}
  void add_to(rpc::Server& server);

 private:
  template <typename Request>
  using Handler = AdminHandler<CrashService, Request>;

  void list(rpc::UnaryCall& call, const lockstep::ListCrashesRequest& request);
  void skip(rpc::UnaryCall& call, const lockstep::BlockedEntryRequest& request);
  void retry(rpc::UnaryCall& call, const lockstep::BlockedEntryRequest& request);
  void trust(rpc::UnaryCall& call, const lockstep::TrustMemberRequest& request);
  void enable(rpc::UnaryCall& call, const lockstep::EnableHandlerRequest& request);
  void retry_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request);
  void discard_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request);
  void ignore_tasks(rpc::UnaryCall& call, const lockstep::IgnoreTasksRequest& request);
  void release(rpc::UnaryCall& call, const lockstep::ReleaseWorkRequest& request);
  void release_timers(rpc::UnaryCall& call, const lockstep::ReleaseWorkRequest& request);
  // Fails the call if it returns false.
  bool is_blocked_by(rpc::UnaryCall& call, std::uint64_t entry);

  CallContext& context_;
  CrashRecovery& recovery_;
  const std::list<OutboxSender>& senders_;
  node::Pool<node::WriteOperation> writes_;
  WorkRetry work_retry_{context_, writes_};
  // These four serve an old cluster too, because an entry that blocks its members also keeps its level from rising.
  Handler<lockstep::ListCrashesRequest> list_{context_, *this, &CrashService::list, true};
  Handler<lockstep::BlockedEntryRequest> skip_{context_, *this, &CrashService::skip, true};
  Handler<lockstep::BlockedEntryRequest> retry_{context_, *this, &CrashService::retry, true};
  Handler<lockstep::TrustMemberRequest> trust_{context_, *this, &CrashService::trust, true};
  Handler<lockstep::EnableHandlerRequest> enable_{context_, *this, &CrashService::enable};
  Handler<lockstep::FailedWorkRequest> retry_work_{context_, *this, &CrashService::retry_work};
  Handler<lockstep::FailedWorkRequest> discard_work_{context_, *this, &CrashService::discard_work};
  Handler<lockstep::IgnoreTasksRequest> ignore_tasks_{context_, *this, &CrashService::ignore_tasks};
  Handler<lockstep::ReleaseWorkRequest> release_{context_, *this, &CrashService::release};
  Handler<lockstep::ReleaseWorkRequest> release_timers_{context_, *this, &CrashService::release_timers};
};

void add_crash_metrics(Machine& machine, node::MetricsText& text);
void add_crash_errors(Machine& machine, const CrashRecovery& recovery, etcdserverpb::StatusResponse& response);

}  // namespace service
