// core/etcd/lease/lease_call.h: a unary lease request: a client's LeaseTimeToLive, or a request that another member has forwarded.
#pragma once

#include <string>
#include <vector>

#include "core/etcd/errors.h"
#include "core/etcd/lease/lease_question.h"
#include "core/etcd/request/callers.h"
#include "core/node/pool.h"

namespace etcd::inline lockstep_internal {

class LeaseCall final : private LeaseQuestion, private rpc::CallCancelled {
 public:
  LeaseCall(LeaseContext& context, node::Pool<LeaseCall>& pool) : LeaseQuestion(context), slices_(context.slices), pool_(pool) {}

  // Responds now or later, then returns to the pool. A response to a member is sealed, and has no header.
  void start(rpc::UnaryCall& call, Kind kind, By by, const etcdserverpb::LeaseTimeToLiveRequest& request);

  using LeaseQuestion::By;
  using LeaseQuestion::Kind;

 private:
  void on_lease_answer(const etcdserverpb::LeaseTimeToLiveResponse& answer, std::vector<std::string> keys) override;
  void on_lease_refused(ErrorId why) override;
  bool may_build(std::size_t bytes, io::MemoryWaiter& builder) override { return call_->may_build(bytes, builder); }
  void on_cancelled() override;
  Refusal may_see_keys(std::int64_t lease);
  void check_key_permissions();
  void respond();
  rpc::UnaryCall& finish();  // returns to the pool; the caller must end the call

  // Checks the caller's permission for the keys of a response, in slices.
  class Look final : public node::Sliced {
   public:
    explicit Look(LeaseCall& owner) : owner_(owner) {}
    void run_slice() override { owner_.check_key_permissions(); }
    std::uint64_t connection() const override { return owner_.call_->connection(); }

   private:
    LeaseCall& owner_;
  };

  node::SliceQueue& slices_;
  Look look_{*this};
  node::Pool<LeaseCall>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  Kind kind_ = Kind::renew;
  By by_ = By::client;
  bool shows_keys_ = false;           // to a client, so permissions must be checked
  std::uint64_t users_revision_ = 0;  // the auth revision when the request arrived
  etcdserverpb::LeaseTimeToLiveResponse answer_;
  std::vector<std::string> keys_;  // the encoded keys of the response
  std::size_t part_ = 0;           // how many parts have been checked
  std::size_t at_ = 0;
};

}  // namespace etcd
