// core/etcd/auth/auth_service.h: the etcdserverpb.Auth service (behaviour reference §6).
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/etcd/auth/auth_context.h"
#include "core/etcd/auth/auth_query.h"
#include "core/etcd/auth/login.h"
#include "core/etcd/auth/password_change.h"
#include "core/etcd/request/operations.h"

namespace etcd::inline lockstep_internal {

class AuthService {
 public:
  AuthService(ServiceContext& context, PasswordQueue& passwords);
  void add_to(rpc::Server& server);

 private:
  class Authenticate final : public TypedHandler<etcdserverpb::AuthenticateRequest> {
   public:
    explicit Authenticate(AuthContext& auth) : TypedHandler(auth.context), auth_(auth) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::AuthenticateRequest& request) override;
    bool is_for_old_clusters() const override { return true; }
    AuthContext& auth_;
    std::uint64_t count_ = 0;
    node::Pool<Login> logins_;
  };

  // The caller's permission is checked when the command is applied.
  template <typename Request>
  class Change final : public TypedHandler<Request> {
   public:
    Change(AuthContext& auth, CommandKind kind) : TypedHandler<Request>(auth.context), auth_(auth), kind_(kind) {}

   private:
    void serve(rpc::UnaryCall& call, Request& request) override;
    AuthContext& auth_;
    const CommandKind kind_;
  };

  template <typename Request>
  class WithPassword final : public TypedHandler<Request> {
   public:
    WithPassword(AuthContext& auth, CommandKind kind) : TypedHandler<Request>(auth.context), auth_(auth), kind_(kind) {}

   private:
    void serve(rpc::UnaryCall& call, Request& request) override;
    AuthContext& auth_;
    const CommandKind kind_;
    std::uint64_t count_ = 0;
    node::Pool<PasswordChange<Request>> changes_;
  };

  AuthContext auth_;
  Authenticate authenticate_;
  AuthQueryHandler<etcdserverpb::AuthStatusRequest, etcdserverpb::AuthStatusResponse> status_;
  AuthQueryHandler<etcdserverpb::AuthUserGetRequest, etcdserverpb::AuthUserGetResponse> user_get_;
  AuthQueryHandler<etcdserverpb::AuthUserListRequest, etcdserverpb::AuthUserListResponse> user_list_;
  AuthQueryHandler<etcdserverpb::AuthRoleGetRequest, etcdserverpb::AuthRoleGetResponse> role_get_;
  AuthQueryHandler<etcdserverpb::AuthRoleListRequest, etcdserverpb::AuthRoleListResponse> role_list_;
  WithPassword<etcdserverpb::AuthUserAddRequest> user_add_;
  WithPassword<etcdserverpb::AuthUserChangePasswordRequest> user_change_password_;
  Change<etcdserverpb::AuthEnableRequest> enable_;
  Change<etcdserverpb::AuthDisableRequest> disable_;
  Change<etcdserverpb::AuthUserDeleteRequest> user_delete_;
  Change<etcdserverpb::AuthUserGrantRoleRequest> user_grant_role_;
  Change<etcdserverpb::AuthUserRevokeRoleRequest> user_revoke_role_;
  Change<etcdserverpb::AuthRoleAddRequest> role_add_;
  Change<etcdserverpb::AuthRoleDeleteRequest> role_delete_;
  Change<etcdserverpb::AuthRoleGrantPermissionRequest> role_grant_permission_;
  Change<etcdserverpb::AuthRoleRevokePermissionRequest> role_revoke_permission_;
};

}  // namespace etcd
