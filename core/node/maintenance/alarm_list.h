// core/node/maintenance/alarm_list.h: Maintenance/Alarm with the action GET (behaviour reference §8.1).
//   idle -> waiting for a read index -> idle: answered, refused, or the client disconnected
//
// etcd sends this request through the log. A read index gives the same result.
#pragma once

#include "core/api/maintenance.pb.h"
#include "core/node/pool.h"
#include "core/node/request/linearizable_read.h"

namespace node::inline lockstep_internal {

class AlarmList final : private LinearizableRead {
 public:
  AlarmList(Context& context, Pool<AlarmList>& pool) : LinearizableRead(context), pool_(pool) {}

  // Answers the call, now or later, and returns to the pool.
  void start(rpc::UnaryCall& call, etcdserverpb::AlarmType type);

 private:
  void answer(rpc::UnaryCall& call) override;
  void abandoned() override { pool_.give_back(*this); }

  Pool<AlarmList>& pool_;
  etcdserverpb::AlarmType type_ = etcdserverpb::NONE;
};

}  // namespace node
