#include "sim/etcd/lease/lock_attempt.h"

#include <algorithm>
#include <utility>

#include "core/api/lock.pb.h"
#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/node/parse.h"

namespace sim::etcd::inline lockstep_internal {

namespace {
constexpr base::Duration kLookInterval = std::chrono::milliseconds(150);
constexpr base::Duration kStandsInLineMax = std::chrono::seconds(20);
constexpr base::Duration kServiceTimeout = std::chrono::seconds(12);
constexpr std::string_view kNotLeaderText = "election: not leader";
constexpr std::string_view kNoLeaderText = "election: no leader";

KvOperation all_in_line(const std::string& name) {
  KvOperation get;
  get.kind = OperationKind::get;
  get.key = name + "/";
  get.range_end = name + "0";  // `0` is the character after `/`
  return get;
}

// Returns nullopt for an error.
template <typename Response>
std::optional<Response> good_answer(const rpc::Status& status, std::string_view answer) {
  Response response;
  return status.code == rpc::StatusCode::ok && node::parse(response, answer) ? std::optional(std::move(response)) : std::nullopt;
}

}  // namespace

LockAttempt::LockAttempt(const io::World& world, LeaseLine line, const OperationName& lease, const GrantedLease& granted,
                         LockClient& client, LockOracle& oracle, QueueOracle& lines)
    : world_(world),
      line_(std::move(line)),
      lease_(lease),
      id_(granted.id),
      key_(line_.key + "/" + base::hex(static_cast<std::uint64_t>(granted.id))),
      client_(client),
      oracle_(oracle),
      lines_(lines) {}

void LockAttempt::start() {
  give_up_at_ = world_.clock.now() + kStandsInLineMax;
  switch (line_.way) {
    case LockWay::recipe: return queue();
    case LockWay::service: return ask_service();
    case LockWay::election: return campaign();
  }
}

bool LockAttempt::has_lease() const {
  const std::optional<base::Instant> good_until = client_.good_until(lease_);
  return good_until && world_.clock.now() < *good_until;
}

void LockAttempt::on_timer() {
  switch (stage_) {
    case Stage::queueing: return queue();
    case Stage::waiting: return look();
    case Stage::holding:
    case Stage::leaving: return leave();
    case Stage::asking:
    case Stage::over: break;
  }
  ASSERT(false && "no timer is armed in this stage");
}

// --- queueing -----------------------------------------------------------------------------------------

// The transaction is idempotent: a client that is already in the queue finds its own key.
void LockAttempt::queue() {
  stage_ = Stage::queueing;
  KvOperation put;
  put.kind = OperationKind::put;
  put.key = key_;
  put.lease = id_;
  KvOperation get;
  get.kind = OperationKind::get;
  get.key = key_;
  KvOperation txn;
  txn.kind = OperationKind::txn;
  txn.compares.push_back({key_, {}, CompareTarget::create, CompareRelation::equal, 0});
  txn.success = {put, all_in_line(line_.key)};
  txn.failure = {get, all_in_line(line_.key)};
  client_.ask_kv(txn, [this](const rpc::Status& status, std::string_view answer) {
    etcdserverpb::TxnResponse response;
    if (status.code == rpc::StatusCode::not_found) return end();  // the lease has ended
    if (status.code != rpc::StatusCode::ok || !node::parse(response, answer) || response.responses_size() != 2)
      return look_soon(Stage::queueing);
    on_line(response.responses(1).response_range());
  });
}

void LockAttempt::look() {
  client_.ask_kv(all_in_line(line_.key), [this](const rpc::Status& status, std::string_view answer) {
    etcdserverpb::RangeResponse response;
    if (status.code != rpc::StatusCode::ok || !node::parse(response, answer)) return look_soon(Stage::waiting);
    on_line(response);
  });
}

void LockAttempt::look_soon(Stage stage) {
  if (!has_lease() || world_.clock.now() >= give_up_at_) return leave();
  stage_ = stage;
  world_.clock.arm(timer_, world_.clock.now() + kLookInterval);
}

void LockAttempt::on_line(const etcdserverpb::RangeResponse& line) {
  const auto& kvs = line.kvs();
  const auto own = std::find_if(kvs.begin(), kvs.end(), [this](const mvccpb::KeyValue& kv) { return kv.key() == key_; });
  if (own == kvs.end()) return end();  // its lease expired while it waited
  const bool is_first =
      std::all_of(kvs.begin(), kvs.end(), [&](const mvccpb::KeyValue& kv) { return kv.create_revision() >= own->create_revision(); });
  is_first ? hold() : look_soon(Stage::waiting);
}

base::Duration LockAttempt::timeout() const { return line_.wait > base::Duration::zero() ? line_.wait : kServiceTimeout; }

// The call first writes its key, and deletes it before it fails. Either write may be lost, unless the call succeeds.
void LockAttempt::report_queue_wait(bool has_succeeded) {
  const QueueOracle::Place place = lines_.place_of(queueing_->question, line_.key, key_);
  if (place.is_queued && !place.first_since) return;  // it rightly waits for an older key
  const base::Instant due = std::max(queueing_->sent_at, base::Instant(place.first_since.value_or(base::Duration())));
  const std::string_view wanted = line_.way == LockWay::election ? "a leadership that was free" : "a lock that was free";
  client_.caller().waits().report({.member = queueing_->member,
                                   .what = place.is_queued ? wanted : "its key in a queue",
                                   .waited = world_.clock.now() - due,
                                   .survives_election = has_succeeded,
                                   .lead_time = due - queueing_->sent_at});
}

void LockAttempt::ask_service() {
  stage_ = Stage::asking;
  v3lockpb::LockRequest request;
  request.set_name(line_.key);
  request.set_lease(id_);
  queueing_ = open_call();
  const auto then = [this, question = queueing_->question](const rpc::Status& status, std::string_view answer) {
    report_queue_wait(status.code == rpc::StatusCode::ok);
    v3lockpb::LockResponse response;
    if (status.code != rpc::StatusCode::ok) return leave();
    if (!node::parse(response, answer) || response.key() != key_) {
      oracle_.accuse(lease_, "the client acquired the lock with the key " + base::escaped(response.key()) + " instead of " + key_);
      return end();
    }
    lines_.on_locked(question, line_.key, id_, response);
    hold();
  };
  client_.caller().ask_and_wait("/v3lockpb.Lock/Lock", request.SerializeAsString(), then, timeout());
}

// --- elections ----------------------------------------------------------------------------------------

void LockAttempt::campaign() {
  stage_ = Stage::asking;
  v3electionpb::CampaignRequest request;
  request.set_name(line_.key);
  request.set_lease(id_);
  request.set_value(key_ + " stands");
  client_.expect_value(request.value());
  if (line_.wait > base::Duration::zero()) observe();
  queueing_ = open_call();
  const auto then = [this, question = queueing_->question](const rpc::Status& status, std::string_view answer) {
    report_queue_wait(status.code == rpc::StatusCode::ok);
    v3electionpb::CampaignResponse response;
    if (status.code != rpc::StatusCode::ok) return leave();
    if (!node::parse(response, answer) || response.leader().key() != key_) {
      oracle_.accuse(lease_, "the client was elected with the key " + base::escaped(response.leader().key()) + " instead of " + key_);
      return end();
    }
    lines_.on_elected(question, line_.key, id_, response);
    leader_ = response.leader();
    hold();
    if (stage_ != Stage::holding) return;
    proclaim();
    ask_who_leads();
    if (!observing_) observe();
  };
  client_.caller().ask_and_wait("/v3electionpb.Election/Campaign", request.SerializeAsString(), then, timeout());
}

void LockAttempt::proclaim() {
  v3electionpb::ProclaimRequest request;
  *request.mutable_leader() = leader_;
  request.set_value(key_ + " leads");
  client_.expect_value(request.value());
  client_.caller().ask("/v3electionpb.Election/Proclaim", request.SerializeAsString(),
                       [&lines = lines_, question = lines_.ask(lease_), request](const rpc::Status& status, std::string_view answer) {
                         if (status.message == kNotLeaderText) return lines.on_not_leader(question, request.leader());
                         if (const auto said = good_answer<v3electionpb::ProclaimResponse>(status, answer))
                           lines.on_proclaimed(question, request, *said);
                       });
}

void LockAttempt::ask_who_leads() {
  v3electionpb::LeaderRequest request;
  request.set_name(line_.key);
  client_.caller().ask(
      "/v3electionpb.Election/Leader", request.SerializeAsString(),
      [&lines = lines_, question = lines_.ask(lease_), name = line_.key](const rpc::Status& status, std::string_view answer) {
        if (status.message == kNoLeaderText) return lines.on_no_leader(question, name);
        if (const auto led = good_answer<v3electionpb::LeaderResponse>(status, answer)) lines.on_led(question, name, *led);
      });
}

void LockAttempt::observe() {
  v3electionpb::LeaderRequest request;
  request.set_name(line_.key);
  observing_ = open_call();
  observed_.reset();
  const auto each = [this](std::string_view answer) {
    const auto led = good_answer<v3electionpb::LeaderResponse>({}, answer);
    if (!led) return;
    report_observer_wait();
    if (observed_) lines_.on_led_next(observing_->question, line_.key, *observed_, *led);
    else lines_.on_led(observing_->question, line_.key, *led);
    observed_ = led;
  };
  const auto then = [this](const rpc::Status&, std::string_view) {
    report_observer_wait();
    observing_.reset();
  };
  client_.caller().follow_stream("/v3electionpb.Election/Observe", request.SerializeAsString(), each, then, timeout());
}

void LockAttempt::report_observer_wait() {
  const std::optional<base::Duration> since =
      lines_.news_since(observing_->question, line_.key, observed_ ? observed_->kv() : mvccpb::KeyValue());
  if (!since) return;
  client_.caller().waits().report({.member = observing_->member,
                                   .what = "an election's leader from Observe",
                                   .waited = world_.clock.now() - std::max(observing_->sent_at, base::Instant(*since)),
                                   .survives_election = true});
}

void LockAttempt::resign(Caller::Then then) {
  v3electionpb::ResignRequest request;
  *request.mutable_leader() = leader_;
  client_.caller().ask("/v3electionpb.Election/Resign", request.SerializeAsString(),
                       [this, question = lines_.ask(lease_), then = std::move(then)](const rpc::Status& status, std::string_view answer) {
                         if (const auto gone = good_answer<v3electionpb::ResignResponse>(status, answer))
                           lines_.on_resigned(question, leader_, *gone);
                         then(status, answer);
                       });
}

// --- holding ------------------------------------------------------------------------------------------

void LockAttempt::hold() {
  if (!has_lease()) return leave();
  stage_ = Stage::holding;
  has_held_ = true;
  held_until_ = world_.clock.now() + line_.lasting;
  oracle_.on_held(line_.key, lease_, world_.clock.now().since_start(), client_.good_until(lease_)->since_start());
  hold_on();
}

// A later fault would excuse a wait that is reported only at its end.
void LockAttempt::on_renewed(base::Duration asked) {
  if (stage_ == Stage::asking) report_queue_wait(false);
  if (observing_) report_observer_wait();
  if (stage_ != Stage::holding || !has_lease()) return;
  oracle_.on_extended(line_.key, lease_, asked, client_.good_until(lease_)->since_start());
  hold_on();
}

void LockAttempt::hold_on() { world_.clock.arm(timer_, std::min(held_until_, *client_.good_until(lease_))); }

// This is also called when the attempt does not hold the lock. A late delete cannot hit another attempt's key, because each attempt has its
// own lease.
void LockAttempt::leave() {
  if (observing_) report_observer_wait();
  if (std::exchange(stage_, Stage::leaving) == Stage::holding) oracle_.on_left(line_.key, lease_);
  if (!has_lease()) return end();  // the key is deleted with the lease
  const auto then = [this](const rpc::Status& status, std::string_view) {
    if (status.code == rpc::StatusCode::ok) return end();
    world_.clock.arm(timer_, world_.clock.now() + kLookInterval);
  };
  if (line_.way == LockWay::election && !leader_.key().empty()) return resign(then);
  if (line_.way == LockWay::service) {
    v3lockpb::UnlockRequest request;
    request.set_key(key_);
    return client_.caller().ask("/v3lockpb.Lock/Unlock", request.SerializeAsString(),
                                [this, then, question = lines_.ask(lease_)](const rpc::Status& status, std::string_view answer) {
                                  if (const auto gone = good_answer<v3lockpb::UnlockResponse>(status, answer))
                                    lines_.on_unlocked(question, key_, *gone);
                                  then(status, answer);
                                });
  }
  KvOperation erase;
  erase.kind = OperationKind::erase;
  erase.key = key_;
  client_.ask_kv(erase, then);
}

void LockAttempt::end() {
  timer_.disarm();
  stage_ = Stage::over;
  client_.on_lock_over(lease_, has_held_);
}

}  // namespace sim::etcd
