#include "core/node/maintenance/alarm_list.h"

#include <string>

#include "core/node/state/response_header.h"

namespace node::inline lockstep_internal {

void AlarmList::start(rpc::UnaryCall& call, etcdserverpb::AlarmType type) {
  type_ = type;
  wait(call);
}

void AlarmList::answer(rpc::UnaryCall& call) {
  etcdserverpb::AlarmResponse response;
  fill_header_with_revision(context_.machine, *response.mutable_header());
  for (const auto& [alarm, stored] : context_.machine.alarms().all()) {
    if (type_ == etcdserverpb::NONE || type_ == alarm.first) add(*response.mutable_alarms(), alarm);
  }
  pool_.give_back(*this);
  call.respond(response.SerializeAsString());
}

}  // namespace node
