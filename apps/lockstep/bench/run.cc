#include "apps/lockstep/bench/run.h"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "apps/lockstep/bench/precise_timer.h"
#include "apps/lockstep/client/session.h"
#include "core/rpc/client.h"
#include "io/real/tls/credentials.h"

namespace lockstep {

namespace {

constexpr base::Duration kStallTimeout = std::chrono::seconds(30);
constexpr unsigned kTriesMax = 4;  // of an operation whose token is refused

class Run;

// One place for an operation.
class Client final : public rpc::ClientCall {
 public:
  Client(Run& run, rpc::Channel& channel) : run_(run), channel_(channel) {}
  void start(const Operation& operation, std::uint64_t number, BenchClock::time_point due) {
    operation_ = operation;
    number_ = number;
    due_ = due;
    tries_ = 0;
  }
  void send(Load& load, const rpc::CallOptions& options) {
    ++tries_;
    channel_.unary(Load::path(operation_.kind), load.encode(operation_, number_), options, *this);
  }
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  BenchClock::time_point due() const { return due_; }
  unsigned tries() const { return tries_; }

 private:
  Run& run_;
  rpc::Channel& channel_;
  Operation operation_;
  std::uint64_t number_ = 0;
  BenchClock::time_point due_;
  unsigned tries_ = 0;
};

// connecting -> running -> over
class Run final : private SessionListener {
 public:
  Run(BenchWorld& world, Load& load, const RunPlan& plan)
      : load_(load), plan_(plan), pacer_(world.real().loop(), io::call_to<&Run::on_due>(this)), session_(world, plan.address, plan.pid, kStallTimeout, *this) {
    std::vector<rpc::Channel*> channels;
    for (unsigned i = 0; i < plan.connections; ++i) channels.push_back(&session_.connect());
    for (unsigned i = 0; i < plan.clients; ++i) clients_.push_back(std::make_unique<Client>(*this, *channels[i % plan.connections]));
  }

  base::Result<RunResult> perform() {
    if (const base::Status done = session_.perform(); !done) return base::fail(done.error());
    return std::move(result_);
  }

  void on_answer(const Operation& operation, std::string_view message) { load_.on_answer(operation, message); }
  void on_end(Client& client, const rpc::Status& status) {
    if (session_.is_over()) return;
    session_.note_progress();
    if (session_.is_stale(status) && client.tries() < kTriesMax) {
      refused_.push_back(&client);
      return session_.log_in();
    }
    const BenchClock::time_point now = BenchClock::now();
    if (status.code == rpc::StatusCode::ok) result_.taken.add(now - client.due());
    else ++result_.errors[to_text(status)];
    ++ended_;
    if (plan_.progress != nullptr) plan_.progress->show(ended_, plan_.operations);
    idle_.push_back(&client);
    start_due(now);
    if (ended_ == started_ && nothing_left(now)) finish();
  }

 private:
  void on_all_connected() override {
    load_.clear_counts();
    for (auto client = clients_.rbegin(); client != clients_.rend(); ++client) idle_.push_back(client->get());
    session_.begin();
    start_due(session_.begun_at());
  }
  void on_new_token() override {
    for (Client* const client : std::exchange(refused_, {})) client->send(load_, session_.call_options());
  }
  void on_due() { start_due(BenchClock::now()); }
  void on_stall() override {
    if (ended_ != started_) session_.fail(base::Code::unavailable, to_text(plan_.address) + " has not responded for 30 seconds");
  }

  // Whether operation number started_ is never to start.
  bool nothing_left(BenchClock::time_point now) const {
    if (plan_.operations != 0 && started_ >= plan_.operations) return true;
    if (plan_.seconds == 0) return false;
    return session_.due(started_, plan_.rate, now) - session_.begun_at() >= std::chrono::duration<double>(plan_.seconds);
  }

  void start_due(BenchClock::time_point now) {
    while (!idle_.empty() && !nothing_left(now)) {
      const BenchClock::time_point since = session_.due(started_, plan_.rate, now);
      if (since > now) return pacer_.arm(since);
      Client& client = *idle_.back();
      idle_.pop_back();
      const std::uint64_t number = plan_.first_number + started_++;
      const Operation operation = plan_.each_key ? Operation{*plan_.each_key, number % load_.key_count()} : load_.operation(number);
      client.start(operation, number, since);
      client.send(load_, session_.call_options());
    }
  }

  void finish() {
    session_.finish();
    static_cast<RunCosts&>(result_) = session_.costs();
    result_.answers = load_.counts();
  }

  Load& load_;
  const RunPlan plan_;
  PreciseTimer pacer_;
  std::vector<std::unique_ptr<Client>> clients_;
  BenchSession session_;  // goes before the clients, whose calls it holds
  std::vector<Client*> idle_;
  std::vector<Client*> refused_;  // wait for another token
  std::uint64_t started_ = 0;
  std::uint64_t ended_ = 0;  // invariant: ended_ <= started_
  RunResult result_;
};

void Client::on_message(std::string_view message) { run_.on_answer(operation_, message); }
void Client::on_status(const rpc::Status& status) { run_.on_end(*this, status); }

}  // namespace

base::Status BenchWorld::secure(const io::real::tls::Settings& settings) {
  auto credentials = std::make_shared<io::real::tls::Credentials>(settings);
  if (base::Status checked = credentials->check(); !checked) return checked;
  network_.secure_clients(std::move(credentials));
  return {};
}

base::Result<RunResult> run_load(BenchWorld& world, Load& load, const RunPlan& plan) {
  Run run(world, load, plan);
  return run.perform();
}

}  // namespace lockstep
