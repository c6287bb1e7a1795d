#include "sim/etcd/lease/renewer.h"

#include <algorithm>
#include <utility>

#include "core/api/lease.pb.h"
#include "core/node/parse.h"

namespace sim::etcd::inline lockstep_internal {

namespace {
constexpr std::string_view kKeepAlivePath = "/etcdserverpb.Lease/LeaseKeepAlive";
constexpr base::Duration kStreamAgainDelay = std::chrono::milliseconds(100);
// A lease that has run out keeps a stream waiting until it is revoked; and a member that has to start again is given up.
constexpr base::Duration kUnansweredMax = std::chrono::seconds(3);
constexpr base::Duration kLookAgain = std::chrono::minutes(1);
}  // namespace

Renewer::Renewer(const io::World& world, std::uint32_t client, Library library, ServerChoiceOptions servers, LeaseOracle& oracle,
                 RenewerListener& listener, Machines* machines)
    : world_(world), client_(client), library_(library), server_(world, std::move(servers)), oracle_(oracle), listener_(listener), machines_(machines) {}

void Renewer::keep(const OperationName& name, const GrantedLease& lease, const Habit& habit) {
  const base::Instant now = world_.clock.now();
  kept_.insert_or_assign(name, Kept{lease, habit, now});
  world_.clock.arm(timer_, now);
}

std::optional<base::Instant> Renewer::good_until(const OperationName& lease) const {
  const auto kept = kept_.find(lease);
  return kept == kept_.end() ? std::nullopt : std::optional(base::Instant(kept->second.lease.good_until));
}

void Renewer::stall(base::Duration time) { stalls_until_ = std::max(stalls_until_, world_.clock.now() + time); }

base::Instant Renewer::silent_until() const { return base::Instant(sent_.front().question.at + kUnansweredMax); }

// Responses come in order, and the renewal of a lease that has expired waits for its revocation.
void Renewer::report_wait(const Sent& sent) {
  const base::Instant now = world_.clock.now();
  if (machines_ == nullptr || good_until(sent.lease).value_or(now) <= now) return;
  machines_->on_waited({client_, server_.number(), "a lease renewal", now - std::max(base::Instant(sent.question.at), answered_at_), true});
}

void Renewer::go_on() {
  const base::Instant now = world_.clock.now();
  if (!sent_.empty() && now >= silent_until()) go_elsewhere();
  if (kept_.empty()) return;
  base::Instant next = std::max(stalls_until_, open_again_at_);
  const bool closes_its_half = library_ == Library::python;
  if (closes_its_half && handle.is_open()) {
    if (now >= opened_at_ + kUnansweredMax) return go_elsewhere();
    next = opened_at_ + kUnansweredMax;
  } else if (now >= next) {
    if (!closes_its_half && !handle.is_open()) open();
    next = now + kLookAgain;
    for (auto& [lease, kept] : kept_) {
      if (now >= kept.renew_at) renew(lease, kept);
      next = std::min(next, kept.renew_at);
    }
    if (closes_its_half && handle.is_open()) channel_->half_close(*this);
  }
  if (!sent_.empty()) next = std::min(next, silent_until());
  world_.clock.arm(timer_, next);
}

void Renewer::renew(const OperationName& name, Kept& kept) {
  const base::Instant now = world_.clock.now();
  if (!handle.is_open()) open();
  kept.renew_at = now + kept.habit.every;
  sent_.push_back({name, oracle_.ask({client_, kept.habit.line}, LeaseAsked::renew, kept.lease.id, now.since_start())});
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(kept.lease.id);
  channel_->send(*this, request.SerializeAsString());
}

// --- the stream -------------------------------------------------------------------------------------

void Renewer::open() {
  if (channel_ == nullptr) channel_ = std::make_unique<rpc::Channel>(world_, server_.address(), channel_options_of(library_), nullptr);
  opened_at_ = world_.clock.now();
  rpc::CallOptions call;
  if (library_ != Library::python) call.metadata.emplace_back("hasleader", "true");
  channel_->open_stream(kKeepAlivePath, call, *this);
}

// What was not answered is asked anew.
void Renewer::close() {
  const base::Instant now = world_.clock.now();
  if (!sent_.empty()) {
    report_wait(sent_.front());
  } else if (machines_ != nullptr && library_ == Library::python && handle.is_open()) {
    machines_->on_waited({client_, server_.number(), "the end of a keep-alive stream", now - std::max(opened_at_, answered_at_), true});
  }
  channel_.reset();
  open_again_at_ = now + kStreamAgainDelay;
  for (const Sent& sent : std::exchange(sent_, {})) {
    const auto kept = kept_.find(sent.lease);
    if (kept != kept_.end()) kept->second.renew_at = now;
  }
}

void Renewer::go_elsewhere() {
  close();
  server_.go_elsewhere();
  if (!kept_.empty()) world_.clock.arm(timer_, open_again_at_);
}

void Renewer::on_calm() {
  if (server_.is_broken()) go_elsewhere();
}

void Renewer::on_status(const rpc::Status& status) {
  if (status.code != rpc::StatusCode::ok) return go_elsewhere();
  if (!sent_.empty()) return oracle_.accuse(sent_.front().question, LeaseGuarantee::answered, "the keep-alive stream ended with OK before the response");
  world_.clock.arm(timer_, world_.clock.now());
}

void Renewer::on_message(std::string_view message) {
  if (sent_.empty()) return oracle_.accuse({{client_, 0}, LeaseAsked::renew, 0, {}, {}}, LeaseGuarantee::answered, "the member sent a keep-alive response without a request");
  const Sent sent = sent_.front();
  sent_.pop_front();
  server_.on_heard();
  report_wait(sent);
  answered_at_ = world_.clock.now();
  etcdserverpb::LeaseKeepAliveResponse response;
  if (!node::parse(response, message)) return oracle_.accuse(sent.question, LeaseGuarantee::answered, "the response cannot be parsed");
  const auto kept = kept_.find(sent.lease);
  const bool is_kept = kept != kept_.end();
  if (is_kept && response.ttl() > 0) {
    base::Duration& good_until = kept->second.lease.good_until;
    good_until = std::max(good_until, oracle_.good_until(sent.question.at, response.ttl()));
    listener_.on_renewed(sent.lease, sent.question.at);  // first: that a lock has two owners says more than that a lease was renewed in vain
  }
  oracle_.on_renewed(sent.question, response, world_.clock.now().since_start());
  if (!is_kept) return;
  if (response.ttl() <= 0) {
    kept_.erase(kept);
    return listener_.on_lost(sent.lease);
  }
  const base::Duration late = kept->second.habit.late;
  const bool is_last = late > base::Duration::zero() && world_.clock.now() >= base::Instant(sent.question.at + late);
  if (is_last) drop(sent.lease);
}

}  // namespace sim::etcd
