// core/etcd/lease/lease_question.h: what only the leader knows of a lease, asked by a client here or by another member.
//
//   idle -> deciding (this member leads) -> idle
//        \-> passed on (another one does) -> idle, or looking again every 50 ms until the request timeout
//
// To ask twice does no harm: a lease is renewed twice.
//
// A lease may have a million keys. Who asks for them gets those of one instant, listed over as many turns as it takes: when one of them comes or
// goes meanwhile the list begins anew, with more of it a turn.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/lease.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/lease/lessor.h"
#include "core/etcd/request/operations.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/state/response_parts.h"
#include "core/node/forwarding/leader_channel.h"
#include "core/node/request/slice_queue.h"
#include "io/memory_ledger.h"

namespace etcd::inline lockstep_internal {

// What the leader's side and the follower's side of it share.
struct LeaseContext {
  ServiceContext& context;
  Lessor& lessor;
  node::LeaderChannel& leader;
  node::SliceQueue slices{context.loop};
};

class LeaseQuestion : private RenewalWait, private node::LeaderAsk, private node::Expiring, private node::Sliced, private io::MemoryWaiter {
 public:
  enum class Kind : std::uint8_t { renew, time_to_live };
  enum class By : std::uint8_t { client, member };  // a member's question is not passed on

  explicit LeaseQuestion(LeaseContext& lease_context);
  void stop();  // without an answer; no effect when idle

 protected:

  // Then exactly one of the two below, now or later, unless it is stopped. Requires: idle.
  void ask(Kind kind, By by, const etcdserverpb::LeaseTimeToLiveRequest& request);

  // Idle again when called. The answer is without a header, and without the keys: `keys` are the parts of its end, encoded. Of `renew` only ID
  // and TTL count, which is 0 when there is no such lease; then the others have the numbers of an etcdserverpb.LeaseKeepAliveResponse.
  virtual void on_lease_answer(const etcdserverpb::LeaseTimeToLiveResponse& answer, std::vector<std::string> keys) = 0;
  virtual void on_lease_refused(ErrorId why) = 0;
  // A client's token may be newer than what this member has applied.
  virtual bool is_caller_ahead() const { return false; }
  // For a long list of keys, as rpc::UnaryCall::may_build().
  virtual bool may_build(std::size_t /*bytes*/, io::MemoryWaiter& /*builder*/) { return true; }

  ServiceContext& context_;

 private:
  // Until what was committed when it was asked is applied.
  class CatchUp final : public ReadIndexWait {
   public:
    CatchUp(ServiceContext& context, LeaseQuestion& question) : ReadIndexWait(context), question_(question) {}
    using ReadIndexWait::begin_waiting;
    using ReadIndexWait::stop_waiting;

   private:
    void on_read_allowed() override { question_.on_caught_up(); }
    void on_read_refused(node::ErrorId why) override { question_.on_not_caught_up(why); }
    LeaseQuestion& question_;
  };

  void on_renewal(const Renewal& renewal) override;
  void on_leader_said(std::string_view answer) override;
  void on_leader_silent() override { look_again(); }
  void on_expired() override;
  void on_timer();
  void run_slice() override;
  void on_memory() override { lease_context_.slices.add(*this); }

  void on_caught_up();
  void on_not_caught_up(ErrorId why);
  void look();
  void look_again();
  void look_elsewhere();
  void decide();
  void catch_up();
  void answer(std::int64_t ttl);
  void tell_time_to_live();
  void tell(const Lease& lease, std::vector<std::string> keys);
  void refuse(ErrorId why);

  const io::World& world_;
  LeaseContext& lease_context_;
  Kind kind_ = Kind::renew;
  By by_ = By::client;
  CatchUp catch_up_;
  bool is_catching_up_ = false;
  bool has_caught_up_ = false;
  // The list of keys.
  unsigned begun_count_ = 0;           // so often, for this question
  std::uint64_t key_changes_ = 0;      // of the lease, when it began
  std::optional<std::string> next_key_;  // nullopt: it is to begin
  ResponseParts keys_{context_.config.tuning.limits.response_part_bytes};
  etcdserverpb::LeaseTimeToLiveRequest request_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
