#include "apps/lockstep/bench/lease.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "apps/lockstep/bench/lease_tracker.h"
#include "apps/lockstep/bench/precise_timer.h"
#include "apps/lockstep/client/session.h"
#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/number.h"
#include "core/rpc/client.h"

namespace lockstep {

namespace {

class LeaseRun;

// It answers in order: each answer is to the renewal that has waited longest.
class RenewalStream final : public rpc::ClientCall {
 public:
  struct Renewal {
    std::uint64_t lease = 0;  // the number of its key
    BenchClock::time_point due;
    BenchClock::time_point sent;
  };

  RenewalStream(LeaseRun& run, rpc::Channel& its_channel) : channel(its_channel), run_(run) {}
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  rpc::Channel& channel;
  std::deque<Renewal> under_way;

 private:
  LeaseRun& run_;
};

// Told of every key that is deleted.
class GoneStream final : public rpc::ClientCall {
 public:
  explicit GoneStream(LeaseRun& run) : run_(run) {}
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

 private:
  LeaseRun& run_;
};

// connecting -> (creating the watcher) -> renewing -> (running out) -> over
class LeaseRun final : private SessionListener {
 public:
  LeaseRun(BenchWorld& world, const Load& load, const LeasePlan& plan)
      : load_(load), plan_(plan), ledger_(load.key_count()), pacer_(world.real().loop(), io::call_to<&LeaseRun::on_due>(this)), gone_(*this),
        session_(world, plan.address, plan.pid, plan.stall_timeout, *this) {
    std::vector<rpc::Channel*> channels;
    for (unsigned i = 0; i < std::min(plan.connections, plan.streams); ++i) channels.push_back(&session_.connect());
    for (unsigned i = 0; i < plan.streams; ++i) streams_.push_back(std::make_unique<RenewalStream>(*this, *channels[i % channels.size()]));
    for (unsigned i = 0; i < plan.clients; ++i) idle_.push_back(streams_[i % plan.streams].get());
    if (plan.run_out) watcher_ = &session_.connect();
  }

  base::Status perform(LeaseResult& out) {
    if (base::Status done = session_.perform(); !done) return done;
    out.renewed = std::move(result_);
    add_errors(out.errors, ledger_.errors());
    out.overdue = ledger_.overdue();
    const auto since_last_renewal = [this](std::optional<BenchClock::time_point> at) {
      return at ? std::chrono::duration<double>(*at - renewed_at_).count() : 0;
    };
    out.first_gone_seconds = since_last_renewal(ledger_.first_gone());
    out.last_gone_seconds = since_last_renewal(ledger_.last_gone());
    return {};
  }

  void on_renewal_answer(RenewalStream& stream, std::string_view message) {
    if (session_.is_over()) return;
    session_.note_progress();
    if (stream.under_way.empty()) return session_.fail(base::Code::invalid, "the server sent a renewal response without a request");
    const RenewalStream::Renewal renewal = stream.under_way.front();
    stream.under_way.pop_front();
    if (!answer_.ParseFromArray(message.data(), static_cast<int>(message.size())) || answer_.id() != load_.lease(renewal.lease)) {
      return session_.fail(base::Code::invalid, "a renewal response names the wrong lease");
    }
    if (plan_.run_out && answer_.ttl() <= 0) {
      return session_.fail(base::Code::unavailable, "leases expired before all were renewed; use a longer --ttl or fewer --leases");
    }
    renewed_at_ = BenchClock::now();
    result_.taken.add(renewed_at_ - renewal.due);
    ledger_.on_renewed(renewal.lease, renewal.sent, answer_.ttl());
    idle_.push_back(&stream);
    if (++answered_ == plan_.renewals) return on_all_renewed();
    start_due();
  }

  void on_watch_message(std::string_view message) {
    if (session_.is_over()) return;
    session_.note_progress();
    if (!told_.ParseFromArray(message.data(), static_cast<int>(message.size())) || told_.canceled()) {
      return session_.fail(base::Code::unavailable, "the keys of the leases cannot be watched: " + told_.cancel_reason());
    }
    if (told_.created()) begin();
    const BenchClock::time_point now = BenchClock::now();
    for (const mvccpb::Event& event : told_.events()) ledger_.on_gone(number_of(event.kv().key()), now);
    if (stage_ == Stage::running_out && ledger_.are_all_gone()) finish();
  }

  void on_stream_end(const rpc::Status& status) { session_.fail(base::Code::unavailable, "a keep-alive or watch stream ended: " + to_text(status)); }

 private:
  enum class Stage : std::uint8_t { starting, renewing, running_out };

  // Of no lease: one that is too large.
  static std::size_t number_of(std::string_view key) {
    return base::parse_number<std::size_t>(key).value_or(SIZE_MAX);
  }

  void on_all_connected() override {
    for (const auto& stream : streams_) stream->channel.open_stream("/etcdserverpb.Lease/LeaseKeepAlive", session_.call_options(), *stream);
    if (watcher_ == nullptr) return begin();
    watcher_->open_stream("/etcdserverpb.Watch/Watch", session_.call_options(), gone_);
    etcdserverpb::WatchRequest request;
    etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
    create.set_key("0");  // keys are decimal numbers
    create.set_range_end(":");
    create.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
    watcher_->send(gone_, request.SerializeAsString());
  }
  void on_due() { start_due(); }
  void on_stall() override {
    if (stage_ == Stage::running_out) {  // nothing happens while leases have time left
      if (BenchClock::now() > ledger_.last_stands_until() + plan_.stall_timeout) finish();
    } else if (stage_ == Stage::starting || answered_ != started_) {
      session_.fail(base::Code::unavailable, to_text(plan_.address) + " stopped responding");
    }
  }

  void begin() {
    stage_ = Stage::renewing;
    session_.begin();
    start_due();
  }

  void start_due() {
    while (!idle_.empty() && started_ < plan_.renewals) {
      const BenchClock::time_point now = BenchClock::now();
      const BenchClock::time_point due = session_.due(started_, plan_.rate, now);
      if (due > now) return pacer_.arm(due);
      RenewalStream& stream = *idle_.front();
      idle_.pop_front();
      const std::uint64_t lease = started_++ % load_.key_count();
      stream.under_way.push_back({lease, due, now});
      request_.set_id(load_.lease(lease));
      stream.channel.send(stream, request_.SerializeAsString());
    }
  }

  void on_all_renewed() {
    static_cast<RunCosts&>(result_) = session_.costs();
    if (!plan_.run_out) return session_.finish();
    stage_ = Stage::running_out;
    if (ledger_.are_all_gone()) finish();
  }

  void finish() {
    ledger_.check();
    session_.finish();
  }

  const Load& load_;
  const LeasePlan plan_;
  LeaseLedger ledger_;
  PreciseTimer pacer_;
  std::vector<std::unique_ptr<RenewalStream>> streams_;
  GoneStream gone_;
  BenchSession session_;            // goes before the calls that it holds
  rpc::Channel* watcher_ = nullptr;  // null: nobody waits until they are gone
  std::deque<RenewalStream*> idle_;  // a place for a renewal each, in turn
  etcdserverpb::LeaseKeepAliveRequest request_;
  etcdserverpb::LeaseKeepAliveResponse answer_;
  etcdserverpb::WatchResponse told_;
  Stage stage_ = Stage::starting;
  std::uint64_t started_ = 0;
  std::uint64_t answered_ = 0;  // invariant: answered_ <= started_
  BenchClock::time_point renewed_at_;  // the last answer
  RunResult result_;
};

void RenewalStream::on_message(std::string_view message) { run_.on_renewal_answer(*this, message); }
void RenewalStream::on_status(const rpc::Status& status) { run_.on_stream_end(status); }
void GoneStream::on_message(std::string_view message) { run_.on_watch_message(message); }
void GoneStream::on_status(const rpc::Status& status) { run_.on_stream_end(status); }

base::Result<RunResult> do_for_each_lease(BenchWorld& world, Load& load, const LeasePlan& plan, OperationKind kind) {
  RunPlan run{.address = plan.address, .pid = plan.pid};
  run.clients = plan.clients;
  run.connections = plan.connections;
  run.operations = load.key_count();
  run.each_key = kind;
  return run_load(world, load, run);
}

}  // namespace

base::Result<RunResult> grant_leases(BenchWorld& world, Load& load, const LeasePlan& plan) {
  base::Result<RunResult> granted = do_for_each_lease(world, load, plan, OperationKind::grant);
  if (!granted) return granted;
  if (granted->error_count() > 0) return base::fail(base::Code::unavailable, "a lease cannot be granted: " + granted->errors.begin()->first);
  if (granted->answers.malformed > 0) return base::fail(base::Code::invalid, "a lease was granted without an id");
  if (!plan.with_keys) return granted;
  const base::Result<RunResult> written = do_for_each_lease(world, load, plan, OperationKind::put);
  if (!written) return base::fail(written.error());
  if (written->error_count() > 0) return base::fail(base::Code::unavailable, "a key cannot be attached to a lease: " + written->errors.begin()->first);
  return granted;
}

base::Result<LeaseResult> run_leases(BenchWorld& world, Load& load, const LeasePlan& plan) {
  LeaseResult out;
  base::Result<RunResult> granted = grant_leases(world, load, plan);
  if (!granted) return base::fail(granted.error());
  out.granted = std::move(*granted);
  if (const base::Status done = LeaseRun(world, load, plan).perform(out); !done) return base::fail(done.error());
  if (plan.run_out) return out;
  const base::Result<RunResult> revoked = do_for_each_lease(world, load, plan, OperationKind::revoke);
  if (!revoked) return base::fail(revoked.error());
  add_errors(out.errors, revoked->errors);
  return out;
}

}  // namespace lockstep
