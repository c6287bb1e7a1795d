#include "apps/lockstep/bench/watch.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "apps/lockstep/bench/precise_timer.h"
#include "apps/lockstep/bench/watch_tracker.h"
#include "apps/lockstep/client/session.h"
#include "core/api/kv.pb.h"
#include "core/api/watch.pb.h"
#include "core/rpc/client.h"

namespace lockstep {

namespace {

constexpr std::string_view kPrefix = "watch/";
constexpr std::string_view kPrefixEnd = "watch0";
constexpr base::Duration kQuietTime = std::chrono::seconds(3);  // until a server has put away what it does not need
constexpr unsigned kPastOutstanding = 300;  // the fastest way into either server on one connection
// More than a server sends, and queues, for a stream whose client reads nothing.
constexpr std::size_t kUntakenBytes = 3U << 20U;
constexpr base::Duration kStillTime = std::chrono::milliseconds(500);  // without an event of it, all has arrived that will

constexpr unsigned kPutTriesMax = 4;  // of a put whose token is refused

class WatchRun;

// One place for a put.
class PutPlace final : public rpc::ClientCall {
 public:
  explicit PutPlace(WatchRun& run) : run_(run) {}
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  std::uint64_t number = 0;
  unsigned tries = 0;
  BenchClock::time_point due;
  std::int64_t revision = 0;  // of the answer
  bool is_answered = false;

 private:
  WatchRun& run_;
};

// One stream with its watchers, which have the ids 1, 2, …
class WatchersStream final : public rpc::ClientCall {
 public:
  WatchersStream(WatchRun& run, rpc::Channel& its_channel, std::size_t first, std::size_t count)
      : channel(its_channel), first_watcher(first), watcher_count(count), run_(run) {}
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  rpc::Channel& channel;
  const std::size_t first_watcher;  // in the ledger
  const std::size_t watcher_count;

 private:
  WatchRun& run_;
};

// connecting -> (writing the past) -> creating -> (quiet) -> (making slow ones slow) -> putting -> settling -> draining -> over
class WatchRun final : private SessionListener {
 public:
  WatchRun(BenchWorld& world, const WatchPlan& plan, IdleProbe* probe)
      : world_(world.real()), plan_(plan), probe_(probe), slow_watchers_(plan.slow_streams * watchers_of_stream(0)),
        first_measured_(plan.behind + (plan.slow_streams > 0 ? kUntakenBytes / plan.value_bytes : 0)),
        ledger_({plan.first_number, plan.behind, plan.watchers, slow_watchers_, plan.behind > 0 ? std::size_t{1} : 0}),
        pacer_(world_.loop(), io::call_to<&WatchRun::on_due>(this)), session_(world, plan.address, plan.pid, plan.stall_timeout, *this), writer_(session_.connect()) {
    std::vector<rpc::Channel*> channels;
    for (unsigned i = 0; i < plan.connections; ++i) channels.push_back(&session_.connect());
    std::size_t first = 0;
    for (unsigned i = 0; i < plan.streams; ++i) {
      add_stream(*channels[i % plan.connections], first, watchers_of_stream(i));
      first += watchers_of_stream(i);
    }
    if (plan.slow_streams > 0) {
      rpc::Channel& slow = session_.connect();
      for (unsigned i = 0; i < plan.slow_streams; ++i) {
        add_stream(slow, first, watchers_of_stream(0));
        first += watchers_of_stream(0);
      }
    }
    if (plan.behind > 0) late_ = std::make_unique<WatchersStream>(*this, session_.connect(), first, 1);
    const unsigned places = plan.behind > 0 ? std::max(plan.outstanding, kPastOutstanding) : plan.outstanding;
    for (unsigned i = 0; i < places; ++i) places_.push_back(std::make_unique<PutPlace>(*this));
  }

  base::Result<WatchResult> perform() {
    if (const base::Status done = session_.perform(); !done) return base::fail(done.error());
    return std::move(result_);
  }

  void on_put_answer(PutPlace& place, std::string_view message) {
    if (!answer_.ParseFromArray(message.data(), static_cast<int>(message.size()))) ++result_.errors["a put response could not be parsed"];
    place.revision = answer_.header().revision();
  }

  void on_put_end(PutPlace& place, const rpc::Status& status) {
    if (session_.is_over()) return;
    session_.note_progress();
    if (session_.is_stale(status) && place.tries < kPutTriesMax) {
      refused_.push_back(&place);
      return session_.log_in();
    }
    const bool is_past = stage_ == Stage::writing_past;
    place.is_answered = true;
    ++answered_;
    if (status.code != rpc::StatusCode::ok) {
      if (is_past) return session_.fail(base::Code::unavailable, "the initial puts for --behind failed: " + to_text(status));
      ++result_.errors[to_text(status)];
    } else {
      ledger_.on_answered(place.number, place.revision);
      if (is_past && (first_revision_ == 0 || place.revision < first_revision_)) first_revision_ = place.revision;
      if (stage_ >= Stage::putting) {
        result_.answered.add(BenchClock::now() - place.due);
        ++result_.puts;
      }
    }
    const bool is_over = is_past || status.code != rpc::StatusCode::ok || !plan_.until_told || ledger_.is_told_to_all(place.number);
    if (is_over) release(place);
    go_on();
  }

  void on_watch_message(WatchersStream& stream, std::string_view message) {
    if (session_.is_over()) return;
    session_.note_progress();
    if (!told_.ParseFromArray(message.data(), static_cast<int>(message.size()))) return session_.fail(base::Code::invalid, "a watch response could not be parsed");
    if (told_.canceled()) return session_.fail(base::Code::unavailable, "a watcher was cancelled: " + told_.cancel_reason());
    if (told_.created()) ++created_;
    if (told_.events_size() > 0) {
      const auto id = static_cast<std::uint64_t>(told_.watch_id());
      if (id == 0 || id > stream.watcher_count) return session_.fail(base::Code::invalid, "the server sent an event for an unknown watcher");
      const std::size_t watcher = stream.first_watcher + id - 1;
      const BenchClock::time_point now = BenchClock::now();
      if (ledger_.kind_of(watcher) == WatcherKind::live) ++result_.messages;
      for (const mvccpb::Event& event : told_.events()) {
        if (!ledger_.on_event(watcher, event.kv().mod_revision(), event.kv().value(), now) || !plan_.until_told) continue;
        PutPlace& place = *place_of_[ledger_.last_told() - plan_.first_number];
        if (place.is_answered && place.number == ledger_.last_told()) release(place);
      }
      if (result_.catch_up_seconds == 0 && plan_.behind > 0 && ledger_.deliveries(WatcherKind::late) >= plan_.behind) {
        result_.catch_up_seconds = std::chrono::duration<double>(now - session_.begun_at()).count();
      }
    }
    go_on();
  }

  void on_watch_end(const rpc::Status& status) { session_.fail(base::Code::unavailable, "a watch stream has ended: " + to_text(status)); }

 private:
  enum class Stage : std::uint8_t { connecting, writing_past, quiet_before, creating, quiet_after, slowing, putting, settling, draining };

  std::size_t watchers_of_stream(unsigned stream) const {
    return plan_.watchers / plan_.streams + (stream < plan_.watchers % plan_.streams ? 1 : 0);
  }
  void add_stream(rpc::Channel& channel, std::size_t first, std::size_t count) {
    streams_.push_back(std::make_unique<WatchersStream>(*this, channel, first, count));
  }

  void on_all_connected() override {
    if (plan_.behind > 0) {
      stage_ = Stage::writing_past;
      last_of_stage_ = plan_.behind;
      for (unsigned i = 0; i < kPastOutstanding; ++i) idle_.push_back(places_[i].get());
      return start_due();
    }
    if (probe_ == nullptr) return create_watchers();
    stage_ = Stage::quiet_before;
    wait(kQuietTime);
  }
  void on_due() { start_due(); }
  void on_stall() override {
    // Events that never come are what the check is for: it says so at the end.
    if (stage_ >= Stage::slowing && started_ == answered_) return finish();
    session_.fail(base::Code::unavailable, to_text(plan_.address) + " stopped responding");
  }
  void on_timer() {
    if (stage_ == Stage::quiet_before) {
      probe_->on_before();
      create_watchers();
    } else if (stage_ == Stage::quiet_after) {
      probe_->on_after();
      make_slow();
    } else {
      const std::uint64_t arrived = ledger_.deliveries(WatcherKind::slow);
      if (std::exchange(slow_arrived_, arrived) != arrived) return wait(kStillTime);
      begin();
    }
  }
  void wait(base::Duration duration) { world_.world().clock.arm(timer_, world_.world().clock.now() + duration); }

  void create_watchers() {
    stage_ = Stage::creating;
    for (const auto& stream : streams_) create_on(*stream, 0);
  }
  void create_on(WatchersStream& stream, std::int64_t start_revision) {
    stream.channel.open_stream("/etcdserverpb.Watch/Watch", session_.call_options(), stream);
    etcdserverpb::WatchRequest request;
    etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
    create.set_key(std::string(kPrefix));
    create.set_range_end(std::string(kPrefixEnd));
    create.set_start_revision(start_revision);
    for (std::size_t i = 1; i <= stream.watcher_count; ++i) {
      create.set_watch_id(static_cast<std::int64_t>(i));
      stream.channel.send(stream, request.SerializeAsString());
    }
  }

  // Until then they cost the server as much as the others: it is not what they are there for.
  void make_slow() {
    stage_ = Stage::slowing;
    last_of_stage_ = first_measured_;
    for (const auto& stream : streams_) {
      if (is_slow(*stream)) stream->channel.pause_receiving(*stream, true);
    }
    idle_.clear();
    for (unsigned i = 0; i < plan_.outstanding; ++i) idle_.push_back(places_[i].get());
    if (started_ == first_measured_) return begin();
    start_due();
  }

  void begin() {
    stage_ = Stage::putting;
    last_of_stage_ = first_measured_ + plan_.puts;
    ledger_.clear_measured();
    result_.messages = 0;
    session_.begin();
    if (late_ != nullptr) create_on(*late_, first_revision_);
    start_due();
  }
  bool is_slow(const WatchersStream& stream) const { return ledger_.kind_of(stream.first_watcher) == WatcherKind::slow; }

  void start_due() {
    while (!idle_.empty() && started_ < last_of_stage_) {
      const BenchClock::time_point now = BenchClock::now();
      const BenchClock::time_point since = stage_ == Stage::putting ? session_.due(started_ - first_measured_, plan_.rate, now) : now;
      if (since > now) return pacer_.arm(since);
      PutPlace& place = *idle_.back();
      idle_.pop_back();
      place.number = plan_.first_number + started_++;
      place.due = since;
      place.is_answered = false;
      place_of_.push_back(&place);
      place.tries = 0;
      ledger_.on_sent(place.number, now);
      send(place);
    }
  }
  void send(PutPlace& place) {
    ++place.tries;
    const std::string digits = std::to_string(place.number % plan_.key_space);
    put_.set_key(std::string(kPrefix) + std::string(plan_.key_bytes - digits.size(), '0') + digits);
    put_.set_value(put_value(place.number, plan_.value_bytes));
    writer_.unary("/etcdserverpb.KV/Put", put_.SerializeAsString(), session_.call_options(), place);
  }
  void on_new_token() override {
    for (PutPlace* const place : std::exchange(refused_, {})) send(*place);
  }

  // Free for the next put.
  void release(PutPlace& place) {
    place.is_answered = false;
    idle_.push_back(&place);
    start_due();
  }

  // What has just come may have been the last of a stage.
  void go_on() {
    switch (stage_) {
      case Stage::connecting:
      case Stage::quiet_before:
      case Stage::quiet_after: return;
      case Stage::writing_past:
        if (answered_ == last_of_stage_) create_watchers();
        return;
      case Stage::creating:
        if (created_ != plan_.watchers + slow_watchers_) return;
        if (probe_ == nullptr) return make_slow();
        stage_ = Stage::quiet_after;
        return wait(kQuietTime);
      case Stage::slowing:
        if (answered_ == last_of_stage_ && ledger_.is_complete(WatcherKind::live) && !timer_.is_armed()) wait(kStillTime);
        return;
      case Stage::putting:
        if (answered_ != last_of_stage_) return;
        stage_ = Stage::settling;
        [[fallthrough]];
      case Stage::settling:
        if (!ledger_.is_complete(WatcherKind::live)) return;
        static_cast<RunCosts&>(result_) = session_.costs();
        stage_ = Stage::draining;
        for (const auto& stream : streams_) {
          if (is_slow(*stream)) stream->channel.pause_receiving(*stream, false);
        }
        [[fallthrough]];
      case Stage::draining:
        if (ledger_.is_complete(WatcherKind::slow) && ledger_.is_complete(WatcherKind::late)) finish();
        return;
    }
  }

  void finish() {
    if (stage_ != Stage::draining) static_cast<RunCosts&>(result_) = session_.costs();
    session_.finish();
    ledger_.check();
    result_.told = ledger_.latency();
    result_.deliveries = ledger_.latency().count();
    add_errors(result_.errors, ledger_.errors());
  }

  io::real::RealWorld& world_;
  const WatchPlan plan_;
  IdleProbe* const probe_;  // null: nobody looks
  const std::size_t slow_watchers_;
  const std::uint64_t first_measured_;  // how many puts come before: the past, and those that make slow streams slow
  WatchLedger ledger_;
  PreciseTimer pacer_;
  std::vector<std::unique_ptr<PutPlace>> places_;
  std::vector<std::unique_ptr<WatchersStream>> streams_;  // live ones, then slow ones
  std::unique_ptr<WatchersStream> late_;
  BenchSession session_;  // goes before the calls that it holds
  rpc::Channel& writer_;
  std::vector<PutPlace*> idle_;
  std::vector<PutPlace*> refused_;   // wait for another token
  std::vector<PutPlace*> place_of_;  // of each put
  etcdserverpb::PutRequest put_;
  etcdserverpb::PutResponse answer_;
  etcdserverpb::WatchResponse told_;
  Stage stage_ = Stage::connecting;
  std::uint64_t created_ = 0;
  std::uint64_t slow_arrived_ = 0;   // events, when it was last looked
  std::int64_t first_revision_ = 0;  // of the past; 0: none yet
  std::uint64_t last_of_stage_ = 0;  // how many puts there are when it is over; invariant: started_ <= last_of_stage_
  std::uint64_t started_ = 0;
  std::uint64_t answered_ = 0;  // invariant: answered_ <= started_
  WatchResult result_;
  io::Timer timer_{[this] { on_timer(); }};
};

void PutPlace::on_message(std::string_view message) { run_.on_put_answer(*this, message); }
void PutPlace::on_status(const rpc::Status& status) { run_.on_put_end(*this, status); }
void WatchersStream::on_message(std::string_view message) { run_.on_watch_message(*this, message); }
void WatchersStream::on_status(const rpc::Status& status) { run_.on_watch_end(status); }

}  // namespace

base::Result<WatchResult> run_watch(BenchWorld& world, const WatchPlan& plan) {
  WatchRun run(world, plan, nullptr);
  return run.perform();
}

base::Result<WatchResult> run_idle_watch(BenchWorld& world, const WatchPlan& plan, IdleProbe& probe) {
  WatchRun run(world, plan, &probe);
  return run.perform();
}

}  // namespace lockstep
