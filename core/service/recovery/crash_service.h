// core/service/recovery/crash_service.h: shows crashes to operators: the gRPC service lockstep.Crashes, and metrics.
#pragma once

#include <functional>
#include <utility>

#include "core/node/metrics/metrics_text.h"
#include "core/node/pool.h"
#include "core/node/request/write_operation.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/recovery/admin_handler.h"
#include "core/service/recovery/unfinished_work.h"

namespace service::inline lockstep_internal {

class CrashService {
 public:
  CrashService(CallContext& context, const std::list<OutboxSender>& senders) : context_(context), senders_(senders) {}
  void add_to(rpc::Server& server);

 private:
  template <typename Request>
  using Handler = AdminHandler<CrashService, Request>;

  void list(rpc::UnaryCall& call, const lockstep::ListCrashesRequest& request);
  void enable(rpc::UnaryCall& call, const lockstep::EnableHandlerRequest& request);
  void retry_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request);
  void discard_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request);
  void ignore_tasks(rpc::UnaryCall& call, const lockstep::IgnoreTasksRequest& request);
  void release(rpc::UnaryCall& call, const lockstep::ReleaseWorkRequest& request);
  void release_timers(rpc::UnaryCall& call, const lockstep::ReleaseWorkRequest& request);

  CallContext& context_;
  const std::list<OutboxSender>& senders_;
  node::Pool<node::WriteOperation> writes_;
  // It serves an old cluster too, whose operator may need to know why that does not rise.
  Handler<lockstep::ListCrashesRequest> list_{context_, *this, &CrashService::list, true};
  Handler<lockstep::EnableHandlerRequest> enable_{context_, *this, &CrashService::enable};
  Handler<lockstep::FailedWorkRequest> retry_work_{context_, *this, &CrashService::retry_work};
  Handler<lockstep::FailedWorkRequest> discard_work_{context_, *this, &CrashService::discard_work};
  Handler<lockstep::IgnoreTasksRequest> ignore_tasks_{context_, *this, &CrashService::ignore_tasks};
  Handler<lockstep::ReleaseWorkRequest> release_{context_, *this, &CrashService::release};
  Handler<lockstep::ReleaseWorkRequest> release_timers_{context_, *this, &CrashService::release_timers};
};

void add_crash_metrics(Machine& machine, node::MetricsText& text);

}  // namespace service
