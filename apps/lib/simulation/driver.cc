#include "apps/lib/simulation/driver.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <deque>
#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "apps/lib/client/setup.h"
#include "apps/lib/simulation/history_check.h"
#include "apps/lib/simulation/log_reader.h"
#include "core/base/hash.h"
#include "core/service/client/client.h"
#include "core/service/protocol.h"
#include "io/random.h"
#include "io/sim/decisions.h"
#include "lockstep/encoding.h"
#include "lockstep/sessions.pb.h"
#include "sim/alarms.h"
#include "sim/service/model/action_run.h"
#include "sim/service/model/draw.h"
#include "sim/service/model/stream_reader.h"

namespace simulation::inline lockstep_internal {

namespace {

using sim::service::ActionRun;

constexpr base::Duration kStartTimeout = std::chrono::seconds(15);
constexpr base::Duration kLastCallsTimeout = std::chrono::milliseconds(500);
// A mix of actions may omit some (sim/service/model/draw.h), so a run goes through many.
constexpr base::Duration kMixDuration = std::chrono::milliseconds(500);

volatile std::sig_atomic_t is_interrupted = 0;

// The second signal ends the process.
void on_interrupt(int signal) {
  is_interrupted = 1;
  std::signal(signal, SIG_DFL);
}

// What all clients share.
struct DriveContext {
  // The loop's clock stands still during a turn, so it could be earlier than a response.
  base::Duration elapsed() const { return std::chrono::steady_clock::now() - began; }
  void record(decltype(Event::what) what) { history.events.push_back({elapsed(), std::move(what)}); }

  const sim::service::Workload& workload;
  const DriveOptions& options;
  const io::World& world;
  History history = {};
  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
  bool has_response = false;  // from a handler
  bool is_stopping = false;
};

class DriveClient {
 public:
  DriveClient(DriveContext& context, std::uint32_t number, std::uint32_t first_line, std::vector<io::Address> members)
      : context_(context),
        memory_{number, context.history.caller},
        next_line_(first_line),
        alarms_(context.world.clock),
        members_(std::move(members)),
        client_(context.world, members_) {
    run_next_step_after(context.options.call_interval / context.options.clients * number);
  }

  bool is_busy() const { return client_.is_busy(); }

 private:
  void run_next_step_after(base::Duration time) {
    alarms_.after(std::min(time, History::kDurationMax), [this] { run_next_step(); });
  }

  void run_next_step() {
    if (context_.is_stopping) return;
    if (!run_) {
      io::sim::Decisions decisions(base::mix64(context_.options.seed, static_cast<std::uint64_t>(context_.elapsed() / kMixDuration)));
      const std::uint32_t number = next_line_++;
      run_.emplace(context_.workload, draw_line(context_.workload, decisions, memory_.number, number), number, memory_, findings_,
                   context_.history.probes);
    }
    const ActionRun::Step step = run_->next();
    if (!findings_.is_clean()) {
      context_.is_stopping = true;
      return context_.record(CheckFailed{findings_.verdict().message});
    }
    if (const auto* const call = std::get_if<sim::service::Call>(&step)) return call->method->is_stream ? read(*call) : send(*call);
    if (const auto* const sleep = std::get_if<base::Duration>(&step)) return run_next_step_after(*sleep);
    run_.reset();
    streams_.clear();
    run_next_step_after({});
  }

  // The history has no streams, so only the action's own checks see their messages.
  void read(const sim::service::Call& call) {
    using Event = sim::service::StreamReader::Event;
    const std::size_t window_bytes = service::StreamClient::Options().window_bytes;
    sim::service::StreamReader& stream =
        streams_.try_emplace(call.stream, context_.world, members_, context_.workload.definition().name, call, window_bytes).first->second;
    stream.read({}, std::min(call.timeout, History::kDurationMax), [this](const Event& event) {
      if (event.kind == Event::Kind::end && event.status.code == rpc::StatusCode::ok) run_->on_stream_end();
      else run_->on_result(event.status, event.message, is_from_handler(event.status));
      run_next_step_after({});
    });
  }

  // A stale read is sent as a linearizable one, which the history can describe.
  void send(const sim::service::Call& call) {
    const base::Duration next_call_at = context_.elapsed() + context_.options.call_interval;
    const auto on_result = [this, next_call_at](const rpc::Status& status, const std::string& response) {
      context_.record(CallEnded{memory_.number, status, response});
      context_.has_response = context_.has_response || is_from_handler(status);
      run_->on_result(status, response, is_from_handler(status));
      run_next_step_after(next_call_at - context_.elapsed());
    };
    context_.record(CallBegan{memory_.number, call});
    client_.call("/" + context_.workload.definition().name + "/" + call.method->name, lockstep::detail::encode(*call.request),
                 context_.world.clock.now() + std::min(call.timeout, History::kDurationMax), on_result);
  }

  DriveContext& context_;
  sim::service::ClientMemory memory_;
  std::uint32_t next_line_;
  sim::Findings findings_;
  std::optional<ActionRun> run_;
  sim::Alarms alarms_;
  const std::vector<io::Address> members_;
  service::Client client_;
  std::map<std::uint32_t, sim::service::StreamReader> streams_;  // the streams of the running action
};

class Driver {
 public:
  Driver(const sim::service::Workload& workload, const DriveOptions& options, client::Setup& setup)
      : setup_(setup),
        context_{workload, options, setup.world->world()},
        writer_(workload.definition(), context_.history),
        log_(context_.world, setup.members, workload.definition().name, [this](base::Entry entry) { on_entry(std::move(entry)); }) {}

  base::Result<History> run() {
    History& history = context_.history;
    if (!run_until([this] { return log_.has_started(); }, kStartTimeout)) return failure("cannot read the cluster's log");
    if (!catch_up(kStartTimeout)) return failure("the cluster does not commit writes");
    if (const base::Status known = check_version(context_.workload.definition(), history); !known) return base::fail(known.error());
    history.caller = log_.caller();
    history.earlier_entries = marker_index_->value();
    history.probes = context_.workload.probes();
    file_.open(context_.options.output, std::ios::binary);
    if (!(file_ << writer_.first_line() << std::flush)) return write_failure();
    run_clients();
    if (!catch_up(context_.options.settle_timeout)) {
      return failure("the cluster did not recover after the clients had finished", "; " + context_.options.output + " is incomplete");
    }
    file_ << writer_.last_line();
    file_.close();
    if (!file_) return write_failure();
    return std::move(history);
  }

 private:
  void on_entry(base::Entry entry) {
    const std::optional<service::Command> command = command_in(entry);
    if (command && command->kind == service::CommandKind::close_session && command->session == marker_) marker_index_ = entry.id.index;
    has_writes_ = has_writes_ || (command && command->kind == service::CommandKind::call);
    context_.record(std::move(entry));
  }

  // Returns false at the timeout, and if the log cannot be read.
  bool run_until(const std::function<bool()>& is_done, base::Duration timeout) {
    const base::Duration end = context_.elapsed() + timeout;
    while (log_.fatal_error().empty() && !is_done()) {
      if (context_.elapsed() >= end) return false;
      setup_.world->run_turn(std::chrono::milliseconds(20));
      if (file_.is_open()) file_ << writer_.new_lines();
    }
    return log_.fatal_error().empty();
  }

  // Reads all entries that are committed now. The member that serves them may lag, so this waits for an entry of its own, which closes a
  // session that does not exist.
  bool catch_up(base::Duration timeout) {
    marker_ = context_.world.random.draw("drive marker", {marker_}) | 1U;
    marker_index_.reset();
    lockstep::CloseSessionRequest request;
    request.set_id(service::session_text(marker_));
    service::Client client(context_.world, setup_.members);
    client.call(service::kCloseSessionPath, request.SerializeAsString(), context_.world.clock.now() + timeout,
                [this](const rpc::Status& status, const std::string& /*response*/) {
                  if (status.code != rpc::StatusCode::ok) marker_error_ = "\n  " + to_text(status);
                });
    run_until([this] { return marker_index_ || !marker_error_.empty(); }, timeout + std::chrono::seconds(1));
    return marker_index_ && log_.fatal_error().empty();
  }

  void run_clients() {
    // TestClient::unique() must not repeat the texts of an earlier run on this cluster.
    const auto first_line = static_cast<std::uint32_t>(has_writes_ ? marker_ >> 33U : 0);
    std::deque<DriveClient> clients;
    std::vector<io::Address> members = setup_.members;
    for (std::uint32_t number = 0; number < context_.options.clients; ++number) {
      clients.emplace_back(context_, number, first_line, members);
      std::rotate(members.begin(), members.begin() + 1, members.end());
    }
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, on_interrupt);
    const auto must_stop = [this] { return context_.is_stopping || is_interrupted != 0 || !file_; };
    run_until(must_stop, context_.options.duration);
    // In a short run all clients may still be connecting or waiting, and there would be nothing to check.
    run_until([&] { return must_stop() || context_.has_response; }, context_.options.settle_timeout);
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, SIG_DFL);
    context_.is_stopping = true;
    run_until([&] { return std::none_of(clients.begin(), clients.end(), std::mem_fn(&DriveClient::is_busy)); }, kLastCallsTimeout);
  }

  std::unexpected<base::Error> failure(const std::string& timeout, const std::string& consequence = {}) const {
    const bool is_fatal = !log_.fatal_error().empty();
    return base::fail(base::Code::io,
                      is_fatal ? log_.fatal_error() + consequence : timeout + consequence + marker_error_ + log_.problems());
  }
  std::unexpected<base::Error> write_failure() const {
    return base::fail(base::Code::io, context_.options.output + ": cannot be written: " + std::strerror(errno));
  }

  client::Setup& setup_;
  DriveContext context_;
  HistoryWriter writer_;
  std::ofstream file_;
  LogReader log_;
  std::uint64_t marker_ = 0;
  std::optional<base::LogIndex> marker_index_;
  std::string marker_error_;
  bool has_writes_ = false;
};

}  // namespace

base::Result<History> drive(const sim::service::Workload& workload, const DriveOptions& options) {
  if (workload.definition().authenticator) {
    return base::fail(base::Code::invalid, "a history has one caller, so `drive` cannot test a service with an authenticator; use `sim`");
  }
  base::Result<client::Setup> setup = client::set_up(options.connection);
  if (!setup) return base::fail(setup.error());
  return Driver(workload, options, *setup).run();
}

}  // namespace simulation
