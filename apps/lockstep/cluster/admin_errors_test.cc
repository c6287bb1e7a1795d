#include "apps/lockstep/cluster/admin_errors.h"

#include <doctest/doctest.h>

#include <ostream>
#include <string_view>

#include "core/node/errors.h"

namespace lockstep {

TEST_CASE("a member's error decides whether a change is repeated, and gets advice") {
  using node::ErrorId;
  struct Case {
    rpc::Status status;
    Failure kind;
    std::string_view advice;
  };
  const Case cases[] = {
      {node::to_status(ErrorId::unhealthy), Failure::later, "five seconds"},
      {node::to_status(ErrorId::learner_not_ready), Failure::later, "caught up"},
      {node::to_status(ErrorId::member_not_learner), Failure::later, "lockstep member list"},
      {node::to_status(ErrorId::peer_url_exist), Failure::later, "--peer-urls"},
      {node::to_status(ErrorId::no_leader), Failure::later, "lockstep status"},
      {node::to_status(ErrorId::member_not_enough_started), Failure::refused, "add another voter"},
      {node::to_status(ErrorId::too_many_learners), Failure::refused, "--max-learners"},
      {node::to_status(ErrorId::permission_denied), Failure::refused, "--admin-names"},
      {node::to_status(ErrorId::auth_failed), Failure::refused, "--password"},
      {node::to_status(ErrorId::not_supported_for_learner), Failure::elsewhere, "add a voter"},
      {node::to_status(ErrorId::timeout_due_to_connection_lost), Failure::unknown, ""},
      {node::to_status(ErrorId::stopped), Failure::unknown, ""},
      {node::to_status(ErrorId::context_deadline_exceeded), Failure::unknown, ""},
      {{rpc::StatusCode::aborted, "the cluster has no member `no leader`"}, Failure::refused, ""},
  };
  for (const Case& one : cases) {
    CAPTURE(one.status.message);
    const ExplainedFailure failure = explain_failure(one.status);
    CHECK(failure.kind == one.kind);
    CHECK(failure.text.starts_with(one.status.message));
    CHECK_NE(failure.text.find(one.advice), std::string::npos);
  }
}

}  // namespace lockstep
