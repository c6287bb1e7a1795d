#include "sim/etcd/kv/client.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "sim/node/client/outcome.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

// One request in so many goes to another member for no reason.
constexpr std::uint64_t kRoams = 25;
constexpr std::uint32_t kFirstInsisted = 1'000'000;  // numbers of requests that no plan has
constexpr base::Duration kInsistDelay = std::chrono::milliseconds(50);

}  // namespace

Client::Client(const io::World& world, ClientOptions options, std::vector<ClientOperation> operations, KvOracle& oracle, bool& is_finished)
    : world_(world), options_(std::move(options)), oracle_(oracle), operations_(operations.begin(), operations.end()),
      is_finished_(is_finished) {
  ASSERT(!options_.servers.empty());
  is_finished_ = operations_.empty();
  if (options_.roams_until) server_ = static_cast<std::size_t>(io::below(world_.random.draw("client-server", {}), options_.servers.size()));
}

void Client::start() { go_on(); }

void Client::on_timer() { go_on(); }

void Client::on_end_of_turn() {
  will_go_on_ = false;
  if (std::exchange(gives_up_channel_, false)) channel_.reset();
  go_on();
}

void Client::go_on() {
  if (is_asking_) return;
  skip_overdue_disturbances();
  if (operations_.empty()) return;
  const base::Instant now = world_.clock.now();
  base::Instant when{operations_.front().at};
  const bool has_channel = channel_ != nullptr && !channel_->is_closed();
  if (!has_channel) when = std::max(when, dial_again_at_);
  if (now < when) return world_.clock.arm(timer_, when);
  if (has_channel && wants_to_roam(operations_.front().number)) {
    roamed_ = operations_.front().number;
    go_elsewhere(roamed_);
    channel_.reset();
    return go_on();
  }
  if (!has_channel) dial();
  ask();
}

// Who is behind when the faults have ended still has leadership to move, perhaps to a member that is broken for good, as often as not
// all over again when that has just been mended; or a store to fill, hundreds of puts long.
void Client::skip_overdue_disturbances() {
  if (!options_.roams_until || world_.clock.now() < base::Instant(*options_.roams_until)) return;
  const auto disturbs = [&](const KvOperation& operation) {
    return operation.kind == OperationKind::move || (fills_store(operation) && operations_.size() > 1);
  };
  while (!operations_.empty() && disturbs(operations_.front().operation)) {
    operations_.pop_front();
    is_finished_ = operations_.empty();
  }
}

// Not when the faults have ended: who has found somebody then stays there, for the others may never answer.
bool Client::wants_to_roam(std::uint32_t number) {
  if (!options_.roams_until || roamed_ == number || world_.clock.now() >= base::Instant(*options_.roams_until)) return false;
  return io::below(world_.random.draw("client-roams", {number}), kRoams) == 0;
}

void Client::dial() {
  dialled_at_ = world_.clock.now();
  rpc::ChannelListener& listener = *this;
  const io::Address& server = options_.servers[server_];
  const CallHabits habits{options_.library, options_.calm_from, options_.speaks_gzip};
  channel_ = options_.speaks_json ? make_json_line(world_, server, listener) : make_grpc_line(world_, server, listener, habits);
  dial_again_at_ = world_.clock.now() + options_.redial_delay;
}

void Client::ask() {
  asked_ = std::move(operations_.front());
  operations_.pop_front();
  is_asking_ = true;
  asked_at_ = world_.clock.now();
  has_answer_ = false;
  request_ = oracle_.send(options_.client, asked_.number, asked_.operation);
  removal_when_asked_ = removal();
  channel_->ask(request_.wire, world_.clock.now() + options_.request_timeout, *this);
}

void Client::on_message(std::string_view message) {
  ASSERT(is_asking_);
  if (request_.wire.is_stream) return oracle_.on_part(request_, message);
  ASSERT(!has_answer_);
  has_answer_ = true;
  oracle_.on_answer(request_, message);
  judge_removal();
  is_finished_ = operations_.empty();
}

// Of the server that is asked. Nothing: the request does not wait for it.
std::optional<Removals::State> Client::removal() const {
  if (!asked_.operation.is_physical || options_.removals == nullptr) return std::nullopt;
  return options_.removals->removal_on(static_cast<std::uint32_t>(server_));
}

void Client::judge_removal() {
  const std::optional<Removals::State> now = removal();
  if (now && removal_when_asked_ && now->life == removal_when_asked_->life) oracle_.on_removed(request_, now->cleared);
}

// The other kinds of requests wait for long work or for an election.
void Client::report_wait(const rpc::Status& status) const {
  const OperationKind kind = asked_.operation.kind;
  const bool is_short = kind == OperationKind::put || kind == OperationKind::get || kind == OperationKind::erase || kind == OperationKind::txn ||
                        (kind == OperationKind::compact && !asked_.operation.is_physical);
  if (options_.machines == nullptr || !is_short) return;
  options_.machines->on_waited({.client = options_.client,
                                .member = static_cast<std::uint32_t>(server_),
                                .what = "a response",
                                .waited = world_.clock.now() - asked_at_,
                                .survives_election = kind == OperationKind::get,
                                .failure = status.code == rpc::StatusCode::unavailable ? status.message : std::string_view()});
}

void Client::on_status(const rpc::Status& status) {
  ASSERT(is_asking_);
  report_wait(status);
  is_asking_ = false;
  if (request_.wire.is_stream && status.code == rpc::StatusCode::ok) {
    oracle_.on_end(request_);
    is_finished_ = operations_.empty();
  } else if (!has_answer_) {
    oracle_.on_error(request_, status);
    if (status.code == rpc::StatusCode::out_of_range) judge_removal();  // somebody else has compacted as much
  }
  // Nobody answered for that long: perhaps nobody is there, as on a connection whose other end lost its power.
  if (status.code == rpc::StatusCode::deadline_exceeded) gives_up_channel_ = true;
  if (options_.servers.size() > 1 && is_no_answer(status) && status.message != kCancelledByCaller) {
    gives_up_channel_ = true;
    go_elsewhere(asked_.number);
  }
  // A full store refuses each write of a backlog, and each refusal may lead to a broken member and its timeout. That could outlast the run.
  const bool is_overdue = options_.roams_until && asked_.at < options_.calm_from && world_.clock.now() >= base::Instant(options_.calm_from);
  if (is_overdue && status.code == rpc::StatusCode::resource_exhausted) {
    std::erase_if(operations_, [this](const ClientOperation& operation) { return operation.at < options_.calm_from; });
  }
  // Who has one server asks again only when that has told him to, or does not run yet.
  const bool is_turned_away = status.code == rpc::StatusCode::resource_exhausted || status.message.ends_with("connection refused");
  // After the server's power loss, an idle connection seems open until its next request is reset.
  const bool was_half_open = dialled_at_ < base::Instant(options_.calm_from) && status.message.ends_with("connection reset by peer");
  if (options_.roams_until ? is_no_answer(status) : is_turned_away || was_half_open) insist();
  if (will_go_on_) return;
  will_go_on_ = true;
  world_.loop.at_end_of_turn(hook_);
}

void Client::go_elsewhere(std::uint64_t why) {
  if (options_.servers.size() == 1) return;
  const std::uint64_t others = options_.servers.size() - 1;
  const std::size_t step = 1 + static_cast<std::size_t>(io::below(world_.random.draw("client-next-server", {why}), others));
  server_ = (server_ + step) % options_.servers.size();
}

void Client::insist() {
  if (asked_.at < options_.calm_from) return;
  ClientOperation again = asked_;
  again.number = kFirstInsisted + insisted_++;
  again.at = world_.clock.now().since_start() + kInsistDelay;
  operations_.push_front(std::move(again));
}

void Client::on_connected() {}

void Client::on_disconnected(const base::Error&) { dial_again_at_ = world_.clock.now() + options_.redial_delay; }

}  // namespace sim::etcd
