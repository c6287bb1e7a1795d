// core/service/local/cluster_reporter.h: reports the leader, the members and a divergence to the program around the member.
#pragma once

#include <memory>

#include "core/api/cluster.pb.h"
#include "core/base/ids.h"
#include "core/node/request/background_task.h"
#include "core/node/request/context.h"

namespace service::inline lockstep_internal {

// The member may be in the middle of its work, so these functions must not call it.
class ClusterListener {
 public:
  // `leader` is none while it is unknown, and once the member stops. The same values may come twice.
  virtual void on_leader(base::MemberId leader, bool is_self, base::Term term) = 0;
  // Called when the member has begun to serve, and after each change.
  virtual void on_members(const google::protobuf::RepeatedPtrField<etcdserverpb::Member>& members) = 0;
  // The CORRUPT alarm names this member. It may be called many times.
  virtual void on_corrupt() = 0;

 protected:
  ~ClusterListener() = default;
};

// Both arguments outlive the result.
std::unique_ptr<node::BackgroundTask> make_cluster_reporter(node::Context& context, ClusterListener& listener);

}  // namespace service
