// core/node/errors.h: the errors that a member of any cluster returns to clients, with etcd's codes and texts.
//
// Stock clients compare the message text, and decide about retries by the code, so both are part of the
// contract (behaviour reference §1). An application lists its own errors in a class derived from ErrorId, as core/etcd/errors.h does.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/rpc/status.h"

namespace node::inline lockstep_internal {

// One error. Its text identifies it.
struct WireError {
  rpc::StatusCode code;
  std::string_view text;

  friend constexpr bool operator==(const WireError& a, const WireError& b) { return a.text == b.text; }

  // Lets errors be the labels of a `switch`, like enumerators. The value is the FNV-1a hash of the text.
  enum class Label : std::uint64_t {};
  constexpr operator Label() const {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char letter : text) hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100000001b3;
    return Label{hash};
  }
};

// Holds any error, including an application's, and names those of the node.
struct ErrorId : WireError {  // NOLINTBEGIN(readability-identifier-naming): the constants are named like enumerators
  using Code = rpc::StatusCode;
  constexpr ErrorId(const WireError& error) : WireError(error) {}

  // Requests.
  static constexpr WireError invalid_client_api_version{Code::invalid_argument, "etcdserver: invalid client api version"};
  static constexpr WireError request_too_large{Code::invalid_argument, "etcdserver: request is too large"};
  static constexpr WireError request_too_many_requests{Code::unknown, "etcdserver: too many requests"};
  static constexpr WireError unmarshal_failed{Code::internal,
                                              "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data"};
  static constexpr WireError unknown_method{Code::unknown, "etcdserver: unknown method"};
  static constexpr WireError no_space{Code::resource_exhausted, "etcdserver: mvcc: database space exceeded"};
  static constexpr WireError permission_denied{Code::permission_denied, "etcdserver: permission denied"};
  // Not an error of etcd.
  static constexpr WireError response_dropped{
      Code::unknown, "etcdserver: request was applied, but its response is too large to send; read fewer keys per request"};

  // The state of the member or the cluster.
  static constexpr WireError no_leader{Code::unavailable, "etcdserver: no leader"};
  static constexpr WireError not_leader{Code::failed_precondition, "etcdserver: not leader"};
  static constexpr WireError leader_changed{Code::unavailable, "etcdserver: leader changed"};
  static constexpr WireError not_capable{Code::failed_precondition, "etcdserver: not capable"};
  static constexpr WireError stopped{Code::unavailable, "etcdserver: server stopped"};
  static constexpr WireError unhealthy{Code::unavailable, "etcdserver: unhealthy cluster"};
  static constexpr WireError corrupt{Code::data_loss, "etcdserver: corrupt cluster"};
  static constexpr WireError not_supported_for_learner{Code::failed_precondition, "etcdserver: rpc not supported for learner"};
  static constexpr WireError raft_proposal_dropped{Code::unknown, "raft proposal dropped"};

  // Timeouts and cancellations.
  static constexpr WireError timeout{Code::unavailable, "etcdserver: request timed out"};
  static constexpr WireError timeout_due_to_leader_fail{Code::unavailable,
                                                        "etcdserver: request timed out, possibly due to previous leader failure"};
  static constexpr WireError timeout_due_to_connection_lost{Code::unavailable,
                                                            "etcdserver: request timed out, possibly due to connection lost"};
  static constexpr WireError timeout_wait_applied_index{Code::unavailable,
                                                        "etcdserver: request timed out, waiting for the applied index took too long"};
  static constexpr WireError canceled{Code::cancelled, "etcdserver: request canceled"};
  static constexpr WireError deadline_exceeded{Code::deadline_exceeded, "etcdserver: context deadline exceeded"};
  static constexpr WireError context_canceled{Code::cancelled, "context canceled"};
  static constexpr WireError context_deadline_exceeded{Code::deadline_exceeded, "context deadline exceeded"};

  // Membership and leadership.
  static constexpr WireError member_exist{Code::failed_precondition, "etcdserver: member ID already exist"};
  static constexpr WireError peer_url_exist{Code::failed_precondition, "etcdserver: Peer URLs already exists"};
  static constexpr WireError member_not_enough_started{Code::unknown,
                                                       "etcdserver: re-configuration failed due to not enough started members"};
  static constexpr WireError member_bad_urls{Code::invalid_argument, "etcdserver: given member URLs are invalid"};
  static constexpr WireError member_not_found{Code::not_found, "etcdserver: member not found"};
  static constexpr WireError member_not_learner{Code::failed_precondition, "etcdserver: can only promote a learner member"};
  static constexpr WireError learner_not_ready{Code::failed_precondition,
                                               "etcdserver: can only promote a learner member which is in sync with leader"};
  static constexpr WireError too_many_learners{Code::failed_precondition, "etcdserver: too many learner members in cluster"};
  static constexpr WireError cluster_id_mismatch{Code::failed_precondition, "etcdserver: cluster ID mismatch"};
  static constexpr WireError bad_leader_transferee{Code::failed_precondition, "etcdserver: bad leader transferee"};
  static constexpr WireError leader_transfer_too_long{Code::unknown, "etcdserver: request timed out, leader transfer took too long"};

  // The node receives these when it logs in to a discovery service.
  static constexpr WireError auth_failed{Code::invalid_argument, "etcdserver: authentication failed, invalid user ID or password"};
  static constexpr WireError auth_not_enabled{Code::failed_precondition, "etcdserver: authentication is not enabled"};
  static constexpr WireError auth_old_revision{Code::invalid_argument, "etcdserver: revision of auth store is old"};
};  // NOLINTEND(readability-identifier-naming)

constexpr WireError wire_error(ErrorId id) { return id; }
rpc::Status to_status(ErrorId id);

}  // namespace node
