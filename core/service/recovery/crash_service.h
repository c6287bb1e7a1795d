// core/service/recovery/crash_service.h: shows crashes to operators: the gRPC service lockstep.Crashes, metrics, and errors in the status.
#pragma once

#include <functional>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/node/metrics/metrics_text.h"
#include "core/node/pool.h"
#include "core/node/request/typed_handler.h"
#include "core/node/request/write_operation.h"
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
  // For administrators, also at a learner.
  template <typename Request>
  class Handler final : public node::TypedHandler<Request> {
   public:
    using Serve = void (CrashService::*)(rpc::UnaryCall& call, const Request& request);
    Handler(CrashService& service, Serve its_serve) : node::TypedHandler<Request>(service.context_), service_(service), serve_(its_serve) {}

   private:
    void serve(rpc::UnaryCall& call, Request& request) override { (service_.*serve_)(call, request); }
    bool is_for_learners(const Request& /*request*/) const override { return true; }
    node::For who_may_call(const Request& /*request*/) const override { return node::For::admins; }

    CrashService& service_;
    const Serve serve_;
  };

  void list(rpc::UnaryCall& call, const lockstep::ListCrashesRequest& request);
  void skip(rpc::UnaryCall& call, const lockstep::BlockedEntryRequest& request);
  void retry(rpc::UnaryCall& call, const lockstep::BlockedEntryRequest& request);
  void trust(rpc::UnaryCall& call, const lockstep::TrustMemberRequest& request);
  void enable(rpc::UnaryCall& call, const lockstep::EnableHandlerRequest& request);
  void retry_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request);
  void discard_work(rpc::UnaryCall& call, const lockstep::FailedWorkRequest& request);
  void release(rpc::UnaryCall& call, const lockstep::ReleaseWorkRequest& request);
  // Fails the call if it returns false.
  bool is_blocked_by(rpc::UnaryCall& call, std::uint64_t entry);

  CallContext& context_;
  CrashRecovery& recovery_;
  const std::list<OutboxSender>& senders_;
  node::Pool<node::WriteOperation> writes_;
  WorkRetry work_retry_{context_, writes_};
  Handler<lockstep::ListCrashesRequest> list_{*this, &CrashService::list};
  Handler<lockstep::BlockedEntryRequest> skip_{*this, &CrashService::skip};
  Handler<lockstep::BlockedEntryRequest> retry_{*this, &CrashService::retry};
  Handler<lockstep::TrustMemberRequest> trust_{*this, &CrashService::trust};
  Handler<lockstep::EnableHandlerRequest> enable_{*this, &CrashService::enable};
  Handler<lockstep::FailedWorkRequest> retry_work_{*this, &CrashService::retry_work};
  Handler<lockstep::FailedWorkRequest> discard_work_{*this, &CrashService::discard_work};
  Handler<lockstep::ReleaseWorkRequest> release_{*this, &CrashService::release};
};

void add_crash_metrics(Machine& machine, node::MetricsText& text);
void add_crash_errors(Machine& machine, const CrashRecovery& recovery, etcdserverpb::StatusResponse& response);

}  // namespace service
