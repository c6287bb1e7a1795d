#include "core/node/state/response_header.h"

namespace node::inline lockstep_internal {

void fill_header(const Machine& machine, etcdserverpb::ResponseHeader& out) {
  out.set_cluster_id(machine.cluster().value());
  out.set_member_id(machine.member().value());
  out.set_raft_term(machine.backend().applied_term().value());
}

void fill_header_with_revision(const Machine& machine, etcdserverpb::ResponseHeader& out) {
  fill_header(machine, out);
  out.set_revision(machine.revision());
}

}  // namespace node
