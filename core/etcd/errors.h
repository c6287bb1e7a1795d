// core/etcd/errors.h: the errors of etcd's services, in addition to those of every node (behaviour reference §1).
#pragma once

#include <span>

#include "core/node/errors.h"

namespace etcd::inline lockstep_internal {

// Converts to and from node::ErrorId, and has its names too.
struct ErrorId : node::ErrorId {  // NOLINTBEGIN(readability-identifier-naming): the constants are named like enumerators
  using WireError = node::WireError;
  constexpr ErrorId(const WireError& error) : node::ErrorId(error) {}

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
  static constexpr WireError cluster_version_unavailable{Code::failed_precondition, "etcdserver: cluster version not found during downgrade"};
  static constexpr WireError downgrade_in_process{Code::failed_precondition, "etcdserver: cluster has a downgrade job in progress"};
  static constexpr WireError no_inflight_downgrade{Code::failed_precondition, "etcdserver: no inflight downgrade job"};

  // etcd does not have these.
  static constexpr WireError password_with_nul{Code::invalid_argument, "etcdserver: password contains a NUL byte"};
  static constexpr WireError name_too_long{Code::invalid_argument, "etcdserver: user or role name is longer than 32768 bytes"};
  static constexpr WireError response_too_large{Code::resource_exhausted, "etcdserver: response is too large, nothing was changed; read fewer keys per request, or omit prev_kv"};
  static constexpr WireError login_not_applied{Code::unavailable, "etcdserver: this member has not applied the token's login yet; try again"};
  static constexpr WireError standby{Code::failed_precondition, "etcdserver: this cluster is a standby and serves only serializable reads and watches; use its source, or run `lockstep promote`"};
  static constexpr WireError standby_copying{Code::failed_precondition, "etcdserver: this cluster is a standby and has not copied its source yet"};
};  // NOLINTEND(readability-identifier-naming)

using node::to_status;
using node::wire_error;
using node::WireError;

// All errors of lockstepd. A flight recording stores positions in this list, so a new error goes at its end.
std::span<const WireError> all_errors();

}  // namespace etcd
