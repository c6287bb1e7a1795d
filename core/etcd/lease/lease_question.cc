#include "core/etcd/lease/lease_question.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/varint.h"
#include "core/etcd/peer_paths.h"
#include "core/node/parse.h"
#include "io/slice.h"
#include "io/work_list.h"
#include "storage/mvcc/overtaken.h"
#include "core/base/proto_wire.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr base::Duration kLeaderLookInterval = std::chrono::milliseconds(50);
constexpr base::Duration kCatchUpTimeout = std::chrono::seconds(1);
constexpr std::uint32_t kKeys = 5;  // etcdserverpb.LeaseTimeToLiveResponse, whose last field it is

// What stands behind the other fields.
std::string_view keys_in(std::string_view response) {
  std::string_view rest = response;
  while (!rest.empty()) {
    const std::string_view field = rest;
    const std::optional<std::uint64_t> tag = base::take_varint(rest);
    if (tag == base::wire::tag(kKeys, base::wire::kBytes)) return field;
    if (!tag || !base::take_varint(rest)) break;
  }
  return {};
}
}  // namespace

LeaseQuestion::LeaseQuestion(LeaseContext& lease_context)
    : context_(lease_context.context),
      world_(lease_context.context.world),
      lease_context_(lease_context),
      catch_up_(lease_context.context, *this) {}

void LeaseQuestion::ask(Kind kind, By by, const etcdserverpb::LeaseTimeToLiveRequest& request) {
  ASSERT(!is_catching_up_);
  kind_ = kind;
  by_ = by;
  request_ = request;
  has_caught_up_ = false;
  begun_count_ = 0;
  look();
}

// Everything that is touched here outlives a server that goes with its calls still open.
void LeaseQuestion::stop() {
  RenewalWait::unlink();
  Expiring::unlink();
  Sliced::unlink();
  next_key_.reset();
  keys_.clear();
  if (LeaderAsk::is_linked()) lease_context_.leader.give_up(*this);
  catch_up_.stop_waiting();
  timer_.disarm();
  is_catching_up_ = false;
}

void LeaseQuestion::look() {
  if (context_.is_stopped) return refuse(ErrorId::stopped);
  if (context_.leadership.leader() == context_.replica.identity().member) return decide();
  if (by_ == By::member) return refuse(ErrorId::not_leader);
  if (!Expiring::is_linked()) context_.timeouts.begin(*this);
  if (is_caller_ahead() && !has_caught_up_) return catch_up();
  if (const Refusal refused = refused_to_renew()) return refuse(*refused);
  const std::string_view path = kind_ == Kind::renew ? kPeerRenewPath : kPeerTimeToLivePath;
  LeaderAsk& question = *this;
  if (!lease_context_.leader.ask(question, path, request_.SerializeAsString(), Expiring::expires_at)) look_again();
}

void LeaseQuestion::look_again() { world_.clock.arm(timer_, world_.clock.now() + kLeaderLookInterval); }

void LeaseQuestion::on_timer() {
  if (!is_catching_up_) return look();
  refuse(ErrorId::timeout_wait_applied_index);
}

// As in etcd: nobody leads at the end, or whoever does was not heard (behaviour reference §1.2, §5.3).
void LeaseQuestion::on_expired() {
  refuse(context_.leadership.leader() == base::MemberId::none ? ErrorId::no_leader : ErrorId::timeout);
}

void LeaseQuestion::on_leader_said(std::string_view bytes) {
  const std::string_view keys = keys_in(bytes);
  etcdserverpb::LeaseTimeToLiveResponse response;
  if (!node::parse(response, bytes.substr(0, bytes.size() - keys.size()))) return look_again();
  std::vector<std::string> parts;
  if (!keys.empty()) parts.emplace_back(keys);
  stop();
  on_lease_answer(response, std::move(parts));
}

// --- this member leads ----------------------------------------------------------------------------------

// Another member may lead already, and have ended the lease or granted it. Of renewals the lessor makes sure, for many at once.
void LeaseQuestion::decide() {
  if (kind_ == Kind::renew) {
    RenewalWait& wait = *this;
    if (!lease_context_.lessor.renew(LeaseId{request_.id()}, wait)) look_elsewhere();
    return;
  }
  has_caught_up_ ? tell_time_to_live() : catch_up();
}

void LeaseQuestion::catch_up() {
  is_catching_up_ = true;
  catch_up_.begin_waiting();
  world_.clock.arm(timer_, world_.clock.now() + kCatchUpTimeout);
}

void LeaseQuestion::on_caught_up() {
  timer_.disarm();
  is_catching_up_ = false;
  has_caught_up_ = true;
  look();
}

void LeaseQuestion::on_not_caught_up(ErrorId why) {
  timer_.disarm();
  is_catching_up_ = false;
  why == ErrorId::leader_changed ? look_elsewhere() : refuse(why);
}

void LeaseQuestion::on_renewal(const Renewal& renewal) {
  switch (renewal.kind) {
    case Renewal::Kind::renewed: return answer(renewal.ttl);
    case Renewal::Kind::not_found: return answer(0);
    case Renewal::Kind::not_primary: return look_elsewhere();
    case Renewal::Kind::forbidden: return refuse(renewal.why);
  }
}

// It leads no more, or does not know yet that it may.
void LeaseQuestion::look_elsewhere() {
  if (by_ == By::member) return refuse(ErrorId::not_leader);
  if (!Expiring::is_linked()) context_.timeouts.begin(*this);
  look_again();
}

void LeaseQuestion::answer(std::int64_t ttl) {
  etcdserverpb::LeaseTimeToLiveResponse response;
  response.set_id(request_.id());
  response.set_ttl(ttl);
  stop();
  on_lease_answer(response, {});
}

void LeaseQuestion::tell_time_to_live() {
  const Lease* const lease = context_.machine.leases().find(LeaseId{request_.id()});
  if (lease == nullptr) return answer(-1);
  if (!request_.keys()) return tell(*lease, {});
  next_key_.reset();
  lease_context_.slices.begin(*this);
}

void LeaseQuestion::run_slice() {
  const Lease* const lease = context_.machine.leases().find(LeaseId{request_.id()});
  if (lease == nullptr) return answer(-1);
  if (context_.machine.leases().is_changing()) return look_again();
  const std::uint64_t slice_bytes = context_.config.tuning.limits.lease_keys_slice_bytes;
  if (keys_.size() >= slice_bytes && !may_build(keys_.size(), *this)) return;
  if (!next_key_ || key_changes_ != lease->key_changes) {
    if (next_key_) world_.observer.reached(base::Mark::lease_keys_changed);
    ++begun_count_;
    key_changes_ = lease->key_changes;
    next_key_.emplace();
    keys_.clear();
  }
  const std::uint64_t factor = mvcc::overtaken_factor(begun_count_);
  io::Slice slice(context_.loop.budget(), context_.config.tuning.walk_step_items * factor, mvcc::overtaken_shares(begun_count_));
  auto key = lease->keys.lower_bound(*next_key_);
  const std::uint64_t size_max = keys_.size() + slice_bytes * factor;
  for (; key != lease->keys.end() && keys_.size() < size_max && slice.take(io::Work::row_copied); ++key) {
    base::wire::append_message(keys_.out(), kKeys, *key);
  }
  if (key == lease->keys.end()) return tell(*lease, keys_.take());
  next_key_ = *key;
  lease_context_.slices.add(*this);
}

void LeaseQuestion::tell(const Lease& lease, std::vector<std::string> keys) {
  const std::optional<base::Instant> end = lease_context_.lessor.expires_at(LeaseId{request_.id()});
  if (!end) return refuse(ErrorId::leader_changed);  // no primary, or not yet
  etcdserverpb::LeaseTimeToLiveResponse response;
  response.set_id(request_.id());
  response.set_ttl(std::chrono::duration_cast<std::chrono::seconds>(*end - world_.clock.now()).count());
  response.set_grantedttl(lease_context_.lessor.ttl(lease));
  stop();
  on_lease_answer(response, std::move(keys));
}

void LeaseQuestion::refuse(ErrorId why) {
  stop();
  on_lease_refused(why);
}

}  // namespace etcd
