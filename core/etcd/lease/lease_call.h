// core/etcd/lease/lease_call.h: a question about a lease that is one call: TimeToLive of a client, and whatever another member passes on.
#pragma once

#include <string>
#include <vector>

#include "core/etcd/lease/lease_question.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/callers.h"

namespace etcd {

class LeaseCall final : private LeaseQuestion, private rpc::CallCancelled {
 public:
  LeaseCall(LeaseContext& context, Pool<LeaseCall>& pool) : LeaseQuestion(context), slices_(context.slices), pool_(pool) {}

  // Answers, now or later, and returns to the pool. A member is answered without a header, and sealed.
  void start(rpc::UnaryCall& call, Kind kind, By by, const etcdserverpb::LeaseTimeToLiveRequest& request);

  using LeaseQuestion::By;
  using LeaseQuestion::Kind;

 private:
  void on_lease_answer(const etcdserverpb::LeaseTimeToLiveResponse& answer, std::vector<std::string> keys) override;
  void on_lease_refused(ErrorId why) override;
  bool may_build(std::size_t bytes, io::MemoryWaiter& builder) override { return call_->may_build(bytes, builder); }
  void on_cancelled() override;
  Refusal may_see_keys(std::int64_t lease);
  void look_at_keys();
  void respond();
  rpc::UnaryCall& finish();  // back to the pool; the call is the caller's

  // At the keys of an answer.
  class Look final : public etcd::Sliced {
   public:
    explicit Look(LeaseCall& owner) : owner_(owner) {}
    void run_slice() override { owner_.look_at_keys(); }
    std::uint64_t connection() const override { return owner_.call_->connection(); }

   private:
    LeaseCall& owner_;
  };

  SliceQueue& slices_;
  Look look_{*this};
  Pool<LeaseCall>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  Kind kind_ = Kind::renew;
  By by_ = By::client;
  bool shows_keys_ = false;           // to a client, who may know them or not
  std::uint64_t users_revision_ = 0;  // when he asked
  etcdserverpb::LeaseTimeToLiveResponse answer_;
  std::vector<std::string> keys_;  // of it, encoded,
  std::size_t part_ = 0;           // and how far they have been looked at
  std::size_t at_ = 0;
};

}  // namespace etcd
