// core/etcd/state/response_header.h: fills in the header of responses that are built as protobuf messages.
#pragma once

#include "core/api/header.pb.h"
#include "core/etcd/state/state_machine.h"

namespace etcd {

// Leaves out the revision, which membership responses do not carry (behaviour reference §2.6).
void fill_header(const StateMachine& machine, etcdserverpb::ResponseHeader& header);

}  // namespace etcd
