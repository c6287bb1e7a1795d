// core/node/state/response_header.h: fills in the header of responses that are built as protobuf messages.
#pragma once

#include "core/api/header.pb.h"
#include "core/node/state/machine.h"

namespace node::inline lockstep_internal {

// Leaves out the revision, which membership responses do not carry (behaviour reference §2.6).
void fill_header(const Machine& machine, etcdserverpb::ResponseHeader& header);
void fill_header_with_revision(const Machine& machine, etcdserverpb::ResponseHeader& header);

}  // namespace node
