#include "apps/lockstep/cluster/admin_errors.h"

#include <string_view>

#include "core/base/assert.h"

namespace lockstep {

namespace {

struct KnownFailure {
  std::string_view part;  // a part of the message. The messages are the same in all releases of etcd, but their codes are not.
  Failure kind;
  std::string_view advice;
};

constexpr KnownFailure kKnownFailures[] = {
    {"unhealthy cluster", Failure::later,
     "the change would endanger the quorum, because too few voters have been connected for five seconds; start or remove those that "
     "`lockstep status` shows as unreachable"},
    {"in sync with leader", Failure::later,
     "start the learner if it does not run, and repeat the command when `lockstep status` shows that it has caught up"},
    {"not enough started members", Failure::refused,
     "too few started voters would remain for a quorum; first start or remove the members that have never started, or add another voter"},
    {"too many learner", Failure::refused, "promote or remove a learner first, or restart all members with a higher --max-learners"},
    {"member URLs are invalid", Failure::refused, "pass --peer-urls=http://HOST:PORT or https://HOST:PORT"},
    {"not capable", Failure::later, "finish the upgrade of all members first"},
    // The commands check for these five before they send a change. So another change has come between, which the next check will see.
    {"Peer URLs already exists", Failure::later, "choose other --peer-urls, or remove the member that has them"},
    {"member ID already exist", Failure::later, "repeat the command"},
    {"member not found", Failure::later, "see `lockstep member list`"},
    {"can only promote a learner member", Failure::later, "see `lockstep member list`"},
    {"proposal dropped", Failure::later, "repeat the command"},
    {"no leader", Failure::later, "start the members that `lockstep status` shows as unreachable"},
    {"not supported for learner", Failure::elsewhere, "add a voter to --endpoints"},
    {"user name is empty", Failure::refused, "authentication is enabled, so pass --user with a user that has the role root"},
    {"authentication failed", Failure::refused, "check --user and --password"},
    {"invalid auth token", Failure::refused, "pass a valid --auth-jwt-token, or log in with --user"},
    {"revision of auth store is old", Failure::later, "pass a new --auth-jwt-token, or log in with --user"},
    {"etcdserver: permission denied", Failure::refused,
     "a service needs a --cert or an --auth-jwt-token whose name is in its --admin-names, and a key-value store a --user with the role root"},
    {"does not accept the call's credentials", Failure::refused,
     "pass the member's data directory in --endpoints, an --auth-jwt-token that the service accepts, or a --cert whose name is in its "
     "--admin-names"},
    {"x509: ", Failure::elsewhere, "pass the members' CA with --cacert, and use a host name that their certificates contain"},
    {"tls: ", Failure::elsewhere, "check that the member uses TLS, and pass a client certificate with --cert and --key"},
};

}  // namespace

ExplainedFailure explain_failure(const rpc::Status& status) {
  using Code = rpc::StatusCode;
  ASSERT(status.code != Code::ok);
  for (const KnownFailure& known : kKnownFailures) {
    // The client's own refusals quote what the operator typed, and already have advice.
    if (status.code == Code::aborted || status.message.find(known.part) == std::string::npos) continue;
    return {known.kind, status.message + "; " + std::string(known.advice)};
  }
  if (status.code == Code::unimplemented) return {Failure::elsewhere, status.message + "; pass the client URL of a member"};
  const bool is_unknown = status.code == Code::unavailable || status.code == Code::deadline_exceeded || status.code == Code::cancelled ||
                          status.code == Code::unknown || status.code == Code::internal;
  return {is_unknown ? Failure::unknown : Failure::refused, status.message.empty() ? rpc::to_text(status) : status.message};
}

}  // namespace lockstep
