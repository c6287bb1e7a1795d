// core/node/errors.h: the errors that members return to clients, with etcd's codes and texts.
//
// Stock clients compare the message text, and decide about retries by the code, so both are part of the
// contract (behaviour reference §1). An application may define further errors as constants of type WireError.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "core/rpc/status.h"

namespace node::inline lockstep_internal {

// One error. Its text identifies it.
struct WireError {
  rpc::StatusCode code;
  std::string_view text;

  friend constexpr bool operator==(const WireError& a, const WireError& b) { return a.text == b.text; }

  // The position in kNumberedErrors, or kErrorCount for an application's own error.
  constexpr std::size_t number() const;
};

// Holds any error, including an application's, and names those of the node and of etcd.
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
  // etcd has no such error.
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

  // Keys and transactions.
  static constexpr WireError empty_key{Code::invalid_argument, "etcdserver: key is not provided"};
  static constexpr WireError key_not_found{Code::invalid_argument, "etcdserver: key not found"};
  static constexpr WireError value_provided{Code::invalid_argument, "etcdserver: value is provided"};
  static constexpr WireError lease_provided{Code::invalid_argument, "etcdserver: lease is provided"};
  static constexpr WireError too_many_ops{Code::invalid_argument, "etcdserver: too many operations in txn request"};
  static constexpr WireError duplicate_key{Code::invalid_argument, "etcdserver: duplicate key given in txn request"};
  static constexpr WireError invalid_sort_option{Code::invalid_argument, "etcdserver: invalid sort option"};
  static constexpr WireError compacted{Code::out_of_range, "etcdserver: mvcc: required revision has been compacted"};
  static constexpr WireError future_rev{Code::out_of_range, "etcdserver: mvcc: required revision is a future revision"};

  // Leases and watches.
  static constexpr WireError lease_not_found{Code::not_found, "etcdserver: requested lease not found"};
  static constexpr WireError lease_exist{Code::failed_precondition, "etcdserver: lease already exists"};
  static constexpr WireError lease_ttl_too_large{Code::out_of_range, "etcdserver: too large lease TTL"};
  static constexpr WireError not_primary_lessor{Code::unknown, "not a primary lessor"};
  static constexpr WireError watch_canceled{Code::cancelled, "etcdserver: watch canceled"};

  // Users and roles.
  static constexpr WireError root_user_not_exist{Code::failed_precondition, "etcdserver: root user does not exist"};
  static constexpr WireError root_role_not_exist{Code::failed_precondition, "etcdserver: root user does not have root role"};
  static constexpr WireError user_already_exist{Code::failed_precondition, "etcdserver: user name already exists"};
  static constexpr WireError user_empty{Code::invalid_argument, "etcdserver: user name is empty"};
  static constexpr WireError user_not_found{Code::failed_precondition, "etcdserver: user name not found"};
  static constexpr WireError role_already_exist{Code::failed_precondition, "etcdserver: role name already exists"};
  static constexpr WireError role_not_found{Code::failed_precondition, "etcdserver: role name not found"};
  static constexpr WireError role_empty{Code::invalid_argument, "etcdserver: role name is empty"};
  static constexpr WireError permission_not_given{Code::invalid_argument, "etcdserver: permission not given"};
  static constexpr WireError role_not_granted{Code::failed_precondition, "etcdserver: role is not granted to the user"};
  static constexpr WireError permission_not_granted{Code::failed_precondition, "etcdserver: permission is not granted to the role"};
  static constexpr WireError invalid_auth_token{Code::unauthenticated, "etcdserver: invalid auth token"};
  static constexpr WireError invalid_auth_mgmt{Code::invalid_argument, "etcdserver: invalid auth management"};
  static constexpr WireError no_password_user{Code::unknown, "auth: authentication failed, password was given for no password user"};
  static constexpr WireError verify_only_key{Code::unknown, "auth: token signing attempted with verify-only key"};
  static constexpr WireError password_too_long{Code::unknown, "bcrypt: password length exceeds 72 bytes"};

  // Downgrades.
  static constexpr WireError wrong_downgrade_version_format{Code::invalid_argument, "etcdserver: wrong downgrade target version format"};
  static constexpr WireError invalid_downgrade_target_version{Code::invalid_argument, "etcdserver: invalid downgrade target version"};
  static constexpr WireError cluster_version_unavailable{Code::failed_precondition,
                                                         "etcdserver: cluster version not found during downgrade"};
  static constexpr WireError downgrade_in_process{Code::failed_precondition, "etcdserver: cluster has a downgrade job in progress"};
  static constexpr WireError no_inflight_downgrade{Code::failed_precondition, "etcdserver: no inflight downgrade job"};

  // etcd does not have these.
  static constexpr WireError password_with_nul{Code::invalid_argument, "etcdserver: password contains a NUL byte"};
  static constexpr WireError name_too_long{Code::invalid_argument, "etcdserver: user or role name is longer than 32768 bytes"};
  static constexpr WireError response_too_large{
      Code::resource_exhausted, "etcdserver: response is too large, nothing was changed; read fewer keys per request, or omit prev_kv"};
  static constexpr WireError login_not_applied{Code::unavailable,
                                               "etcdserver: this member has not applied the token's login yet; try again"};
  static constexpr WireError standby{
      Code::failed_precondition,
      "etcdserver: this cluster is a standby and serves only serializable reads and watches; use its source, or run `lockstep promote`"};
  static constexpr WireError standby_copying{Code::failed_precondition,
                                             "etcdserver: this cluster is a standby and has not copied its source yet"};
};  // NOLINTEND(readability-identifier-naming)

// Flight recordings store positions in this list, so a new error goes at its end.
inline constexpr std::array kNumberedErrors = {
    ErrorId::empty_key,
    ErrorId::key_not_found,
    ErrorId::value_provided,
    ErrorId::lease_provided,
    ErrorId::too_many_ops,
    ErrorId::duplicate_key,
    ErrorId::invalid_sort_option,
    ErrorId::invalid_client_api_version,
    ErrorId::compacted,
    ErrorId::future_rev,
    ErrorId::no_space,
    ErrorId::lease_not_found,
    ErrorId::lease_exist,
    ErrorId::lease_ttl_too_large,
    ErrorId::watch_canceled,
    ErrorId::member_exist,
    ErrorId::peer_url_exist,
    ErrorId::member_not_enough_started,
    ErrorId::member_bad_urls,
    ErrorId::member_not_found,
    ErrorId::member_not_learner,
    ErrorId::learner_not_ready,
    ErrorId::too_many_learners,
    ErrorId::cluster_id_mismatch,
    ErrorId::request_too_large,
    ErrorId::request_too_many_requests,
    ErrorId::root_user_not_exist,
    ErrorId::root_role_not_exist,
    ErrorId::user_already_exist,
    ErrorId::user_empty,
    ErrorId::user_not_found,
    ErrorId::role_already_exist,
    ErrorId::role_not_found,
    ErrorId::role_empty,
    ErrorId::auth_failed,
    ErrorId::permission_not_given,
    ErrorId::permission_denied,
    ErrorId::role_not_granted,
    ErrorId::permission_not_granted,
    ErrorId::auth_not_enabled,
    ErrorId::invalid_auth_token,
    ErrorId::invalid_auth_mgmt,
    ErrorId::auth_old_revision,
    ErrorId::no_leader,
    ErrorId::not_leader,
    ErrorId::leader_changed,
    ErrorId::not_capable,
    ErrorId::stopped,
    ErrorId::timeout,
    ErrorId::timeout_due_to_leader_fail,
    ErrorId::timeout_due_to_connection_lost,
    ErrorId::timeout_wait_applied_index,
    ErrorId::unhealthy,
    ErrorId::corrupt,
    ErrorId::not_supported_for_learner,
    ErrorId::bad_leader_transferee,
    ErrorId::wrong_downgrade_version_format,
    ErrorId::invalid_downgrade_target_version,
    ErrorId::cluster_version_unavailable,
    ErrorId::downgrade_in_process,
    ErrorId::no_inflight_downgrade,
    ErrorId::canceled,
    ErrorId::deadline_exceeded,
    ErrorId::context_canceled,
    ErrorId::context_deadline_exceeded,
    ErrorId::raft_proposal_dropped,
    ErrorId::not_primary_lessor,
    ErrorId::leader_transfer_too_long,
    ErrorId::no_password_user,
    ErrorId::verify_only_key,
    ErrorId::unknown_method,
    ErrorId::password_too_long,
    ErrorId::password_with_nul,
    ErrorId::name_too_long,
    ErrorId::response_too_large,
    ErrorId::response_dropped,
    ErrorId::login_not_applied,
    ErrorId::standby,
    ErrorId::standby_copying,
    ErrorId::unmarshal_failed,
};
inline constexpr std::size_t kErrorCount = kNumberedErrors.size();

constexpr std::size_t WireError::number() const {
  std::size_t position = 0;
  while (position < kErrorCount && kNumberedErrors[position] != *this) ++position;
  return position;
}

constexpr WireError wire_error(ErrorId id) { return id; }
rpc::Status to_status(ErrorId id);

}  // namespace node
