// core/service/leader/outbox_sender.h: the leader delivers the requests of one outbox (lockstep/outbox.h), and proposes their results.
//
// The outbox's table is the only durable state. Each leader begins at its first row, so a crash at any stage only repeats a delivery.
//
//   calling -> proposed -> gone          An *attempt* holds one of the outbox's slots unless it is resting or overdue.
//   calling -> resting -> gone           A retry has failed. The rest limits the rate of retries to a system that is down.
//   calling -> overdue -> proposed, gone It has timed out, or its term has ended. Its thread may still return a response.
//   proposed <-> deferred                The result was refused, or its handler must wait.
//
// Invariant: while this member leads, each row up to `newest_` has an attempt that holds a slot, is in `retries_`, or is parked.
//
// No request takes the outbox from the others. Retries leave some slots and half of the overdue threads to first attempts, and one request
// has only a few overdue threads. Requests during which an earlier process has died run one at a time, so the next death names its cause.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/metrics/metrics_text.h"
#include "core/service/request/call_context.h"
#include "io/workers.h"

namespace service::inline lockstep_internal {

class OutboxSender final {
 public:
  // Both outlive it.
  OutboxSender(CallContext& context, const lockstep::detail::OutboxDefinition& outbox) : context_(context), outbox_(outbox) {}
  ~OutboxSender() { stop(); }

  // The state has changed. May be called from within the machine.
  void schedule_deliveries();
  void on_leader(base::MemberId leader);
  void stop();
  void add_metrics(node::MetricsText& text) const;
  const std::string& name() const { return context_.machine.schema().definition().tables[outbox_.table].name; }

  // The requests that have failed or must wait. Only the leader knows them.
  struct Trouble {
    std::size_t count = 0;
    std::string last_error;
    bool is_lasting = false;  // one of them has not succeeded for a minute, or the outbox cannot go on
  };
  Trouble trouble() const;

 private:
  enum class Stage : std::uint8_t { calling, overdue, resting, proposed, deferred };

  struct Request {
    std::string row;            // its key in the table
    std::uint32_t attempt = 1;  // the number of the next or the current one
    base::Instant since = {};   // its first attempt in this term
  };

  struct Attempt final : io::ExternalCallListener, replica::Proposal {
    Attempt(OutboxSender& its_sender, Request its_request) : sender(its_sender), request(std::move(its_request)) {}
    void on_returned(std::string result) override { sender.on_returned(*this, result); }
    void on_applied(std::string answer) override { sender.on_applied(*this, Answer::decode(std::move(answer))); }
    void on_refused(const base::Error& /*error*/) override { sender.defer(*this); }

    OutboxSender& sender;
    const Request request;
    std::string key;  // lockstep::Delivery::key
    std::list<Attempt>::iterator position;
    Stage stage = Stage::calling;
    base::Instant until;  // the end of the stages calling, resting and deferred
    std::unique_ptr<io::ExternalCall> call;
    std::string response;
    bool is_suspect = false;   // an earlier process has died during this request
    bool lacks_index = false;  // its result has waited for one
    bool lacks_space = false;  // its result would make a full store grow
  };

  void on_timer();
  bool may_deliver();
  bool has_slot() const;
  bool has_slot_for_retry() const;
  std::size_t count_attempts(const std::function<bool(const Attempt&)>& counts) const;
  void set_stage(Attempt& attempt, Stage stage);
  void erase(Attempt& attempt);
  bool must_wait(const Request& request) const;
  std::optional<std::string> next_row() const;
  std::optional<Request> take_request();
  void advance_attempts();
  // An error is the disk's.
  base::Status start(Request request);
  void on_returned(Attempt& attempt, std::string_view result);
  void fail(Attempt& attempt, Stage next, std::string_view why);
  void propose(Attempt& attempt);
  void on_applied(Attempt& attempt, const Answer& answer);
  void defer(Attempt& attempt);
  void remove(Attempt& attempt);
  void wake_at(base::Instant at);
  void warn(std::string_view message, std::initializer_list<io::LogField> fields);
  base::Instant now() const { return context_.world.clock.now(); }
  void note_trouble(const Request& request, std::string_view error);

  CallContext& context_;
  const lockstep::detail::OutboxDefinition& outbox_;
  std::optional<base::Term> term_;  // that this member leads
  bool is_stopped_ = false;
  std::list<Attempt> attempts_;
  std::size_t overdue_count_ = 0;
  std::size_t resting_count_ = 0;
  std::string newest_;  // the last row that had a first attempt in this term
  std::multimap<base::Instant, Request> retries_;
  bool prefers_retry_ = false;  // new requests and retries take turns
  base::Instant armed_for_;
  std::optional<base::Instant> warned_at_;
  std::string last_error_;
  std::string lasting_row_;  // the last request that has not succeeded for a minute
  std::uint64_t response_count_ = 0;
  std::uint64_t failure_count_ = 0;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
