// core/etcd/auth/auth_query.h: the read-only methods of the Auth service (behaviour reference §6.2).
//
// They are linearizable, and the caller's permissions are checked against the same state that the response shows.
#pragma once

#include <string>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/etcd/answer.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/operations.h"
#include "core/node/pool.h"

namespace etcd::inline lockstep_internal {

// Each fills in `response`, except for its header, or returns the error.
Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthStatusRequest& request,
                      etcdserverpb::AuthStatusResponse& response);
Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthUserGetRequest& request,
                      etcdserverpb::AuthUserGetResponse& response);
Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthUserListRequest& request,
                      etcdserverpb::AuthUserListResponse& response);
Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthRoleGetRequest& request,
                      etcdserverpb::AuthRoleGetResponse& response);
Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthRoleListRequest& request,
                      etcdserverpb::AuthRoleListResponse& response);

template <typename Request, typename Response>
class AuthQuery final : private LinearizableRead {
 public:
  AuthQuery(ServiceContext& context, node::Pool<AuthQuery>& pool) : LinearizableRead(context), pool_(pool) {}
  void start(rpc::UnaryCall& call, Request& request) {
    request_.Swap(&request);
    wait(call);
  }

 private:
  void answer(rpc::UnaryCall& call) override {
    const Request request = std::exchange(request_, {});
    pool_.give_back(*this);
    const std::expected<Access, ErrorId> asker = context_.callers.access_of(call);
    if (!asker) return call.fail(to_status(asker.error()));
    Response response;
    if (const Refusal refused = fill_response(context_.machine.users(), *asker, request, response)) return call.fail(to_status(*refused));
    std::string bytes;
    append_header(bytes, context_.machine.header());
    static_cast<void>(response.AppendToString(&bytes));
    call.respond(bytes);
  }
  void abandoned() override { pool_.give_back(*this); }

  node::Pool<AuthQuery>& pool_;
  Request request_;
};

template <typename Request, typename Response>
class AuthQueryHandler final : public TypedHandler<Request> {
 public:
  using TypedHandler<Request>::TypedHandler;

 private:
  void serve(rpc::UnaryCall& call, Request& request) override { questions_.take(this->context_, questions_).start(call, request); }
  node::Pool<AuthQuery<Request, Response>> questions_;
};

}  // namespace etcd
