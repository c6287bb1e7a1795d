// core/etcd/lease/keep_alive.h: Lease/LeaseKeepAlive, which sends one response per request, in order (behaviour reference §5.2).
//
//   received -> asked (in batches that share one leadership check) -> answered, after all earlier requests
//
// A stream ends when the client has closed it and all requests are answered, when a renewal fails, or when the client disconnects.
#pragma once

#include <deque>
#include <optional>

#include "core/etcd/errors.h"
#include "core/etcd/lease/lease_question.h"
#include "core/node/pool.h"
#include "core/node/request/led_streams.h"

namespace etcd::inline lockstep_internal {

class KeepAliveOperation;

// One renewal of a stream.
class KeptLease final : private LeaseQuestion {
 public:
  explicit KeptLease(LeaseContext& context) : LeaseQuestion(context) {}

  // Calls KeepAliveOperation::on_known() now or later, unless it is stopped first.
  void start(KeepAliveOperation& stream, std::int64_t id);
  using LeaseQuestion::stop;

  bool is_known() const { return is_known_; }
  std::optional<ErrorId> refusal() const { return refusal_; }  // this and response() require is_known()
  std::string response() const;

 private:
  void on_lease_answer(const etcdserverpb::LeaseTimeToLiveResponse& answer, std::vector<std::string> keys) override;
  void on_lease_refused(ErrorId why) override;
  Refusal refused_to_renew() override;
  bool is_caller_ahead() const override;

  KeepAliveOperation* stream_ = nullptr;
  Header header_;  // from before the renewal
  std::int64_t id_ = 0;
  std::int64_t ttl_ = 0;
  std::optional<ErrorId> refusal_;
  bool is_known_ = false;
};

class KeepAliveOperation final : public rpc::StreamReceiver, private node::LedStream {
 public:
  KeepAliveOperation(LeaseContext& context, node::Pool<KeptLease>& leases, node::Pool<KeepAliveOperation>& pool)
      : context_(context), leases_(leases), pool_(pool) {}

  // Receives the call's messages until the call ends, then returns to the pool.
  void start(rpc::StreamCall& call, node::LedStreams& streams);
  // Requires: it has not ended.
  const rpc::CallContext& caller() const { return *call_; }
  // A pending renewal has its result.
  void on_known() { run(); }

 private:
  void on_message(std::string_view message) override;
  void on_half_close() override;
  void on_room() override { run(); }
  void on_cancelled() override;
  void on_no_leader() override { finish(to_status(ErrorId::no_leader)); }

  const Limits& limits() const { return context_.context.config.tuning.limits; }
  void reached(base::Mark mark) { context_.context.world.observer.reached(mark); }
  void run();
  bool answer_first();        // false: there is none, or it is not known yet
  bool start_next_renewal();  // false: there is none, or too many are pending
  void finish(const rpc::Status& status);
  rpc::StreamCall& end();  // returns to the pool; the caller must end the call

  LeaseContext& context_;
  node::Pool<KeptLease>& leases_;
  node::Pool<KeepAliveOperation>& pool_;
  rpc::StreamCall* call_ = nullptr;  // null: idle
  std::deque<std::int64_t> waiting_;
  std::deque<KeptLease*> asked_;
  bool is_paused_ = false;       // too many renewals are waiting
  bool is_half_closed_ = false;  // no more will come
  bool is_running_ = false;      // run() is on the stack
};

class KeepAliveHandler final : public rpc::StreamHandler {
 public:
  explicit KeepAliveHandler(LeaseContext& context)
      : context_(context), streams_(context.context.world.clock, context.context.leadership, context.context.config.election_timeout) {}

 private:
  rpc::StreamReceiver* open(rpc::StreamCall& call) override;

  LeaseContext& context_;
  node::LedStreams streams_;
  node::Pool<KeptLease> leases_;
  node::Pool<KeepAliveOperation> operations_;
};

}  // namespace etcd
