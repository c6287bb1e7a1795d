#include "core/etcd/lease/lessor.h"

#include <algorithm>
#include <limits>
#include <string>

#include "core/api/lease.pb.h"
#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/etcd/author.h"
#include "core/etcd/command.h"
#include "core/etcd/measures.h"
#include "core/etcd/work.h"

namespace etcd::inline lockstep_internal {

namespace {

// Behaviour reference §5.1, §5.3.
constexpr base::Duration kScanInterval = std::chrono::milliseconds(500);
constexpr LeaseId kFirstLeaseId{std::numeric_limits<std::int64_t>::min()};

// A checkpoint or a restored lease may hold any number.
base::Duration seconds(std::int64_t count) { return std::chrono::seconds(std::min(count, kLeaseTtlMax)); }

// Erasing 16 elements costs as much as checking one lease.
template <typename Container>
void erase_some_leases(Container& container, io::Budget& budget) {
  budget.pay(work::kLeaseSeen);
  for (int i = 0; i < 16 && !container.empty(); ++i) container.erase(container.begin());
}

}  // namespace

Lessor::Lessor(const io::World& world, const ServerConfig& config, replica::Replica& replica, StateMachine& machine,
               node::RequestTimeouts& timeouts)
    : world_(world),
      config_(config),
      replica_(replica),
      machine_(machine),
      timeouts_(timeouts),
      limits_(config.tuning.limits),
      ttl_min_(config.lease_ttl_min()),
      deferred_free_(world.loop) {
  AppliedLeaseListener& listener = *this;
  machine_.set_lease_listener(&listener);
}

Lessor::~Lessor() { machine_.set_lease_listener(nullptr); }

// --- who decides ----------------------------------------------------------------------------------------

void Lessor::on_empty_applied(base::EntryId id) {
  if (machine_.standby().is_active()) return demote();  // its leases expire at the source
  // No client can renew a lease in an old cluster (node::Context), so the TTLs begin when its level has risen.
  if (machine_.members().level() < config_.lowest_served_level && machine_.members().is_founded()) return;
  const replica::Status status = replica_.status();
  if (!is_stopped_ && status.role == raft::Role::leader && status.term == id.term) promote(id.term);
}

void Lessor::on_level_set(base::EntryId id) {
  if (!is_primary()) on_empty_applied(id);
}

void Lessor::on_leader(base::MemberId /*leader*/) {
  if (is_primary() && !leads()) demote();
}

void Lessor::stop() {
  is_stopped_ = true;
  demote();
}

bool Lessor::leads() const {
  const replica::Status status = replica_.status();
  return status.role == raft::Role::leader && status.term == term_;
}

// What every lease had left nobody knows but the leader before, who may have renewed it since it was written down: so the time begins anew, and
// an election timeout later, in which clients find this leader.
void Lessor::promote(base::Term term) {
  demote();
  term_ = term;
  counts_from_ = world_.clock.now() + config_.election_timeout;
  if (machine_.leases().all().size() >= limits_.lease_pile_up) {
    world_.observer.reached(base::Mark::lease_ends_spread);
    spread_.emplace(limits_.lease_expiries_per_second);
  }
  queue_from_ = kFirstLeaseId;
  go_on();
}

// In the order of ids: a lease that is granted meanwhile is queued by that, and one that is revoked is found nowhere.
void Lessor::queue_some() {
  if (!queue_from_) return;
  io::Slice slice = io::Slice::beside_others(world_.loop.budget(), config_.tuning.walk_step_items);
  const std::map<LeaseId, Lease>& all = machine_.leases().all();
  auto lease = all.lower_bound(*queue_from_);
  for (; lease != all.end() && slice.take(work::kLeaseSeen); ++lease) timing_of(lease->first, lease->second);
  if (lease != all.end()) {
    queue_from_ = lease->first;
    return;
  }
  queue_from_.reset();
  spread_.reset();
}

// Of a promotion that has not come to this lease the part that concerns it is done here.
Lessor::Timing& Lessor::timing_of(LeaseId id, const Lease& lease) {
  const auto known = timings_.find(id);
  if (known != timings_.end()) return known->second;
  ASSERT(queue_from_.has_value());
  base::Duration left = remaining(lease);
  if (spread_) left = seconds(spread_->place(std::chrono::duration_cast<std::chrono::seconds>(left).count()));
  set_expiry(id, lease, counts_from_ + left);
  return timings_.at(id);
}

void Lessor::demote() {
  if (!is_primary()) return;
  if (!asked_.is_empty() && !is_stopped_) world_.observer.reached(base::Mark::renewal_lost_leadership);
  term_.reset();
  timer_.disarm();
  replica::ReadWait::unlink();
  deferred_free_.take(std::exchange(timings_, {}), erase_some_leases);
  deferred_free_.take(std::exchange(looks_, {}), erase_some_leases);
  deferred_free_.take(std::exchange(checkpoints_, {}), erase_some_leases);
  expired_.clear();
  queue_from_.reset();
  spread_.reset();
  // What still waits for a leader must not reach the next one.
  for (Command* const command : std::exchange(under_way_, {})) {
    replica_.abandon(*command);
    command->Expiring::unlink();
    commands_.give_back(*command);
  }
  for (base::IntrusiveList<RenewalWait>* const waiting : {&sure_, &asked_, &waiting_}) refused_.take_all(*waiting);
  for (Waits* const waits : {&expiring_, &clearing_}) {
    for (auto& [id, waiting] : *waits) refused_.take_all(waiting);
    waits->clear();
  }
  go_on();
}

void Lessor::on_leases_replaced() {
  demote();
  followers_.visit([](LeaseFollower& follower) { follower.on_all_replaced(); });
}

void Lessor::go_on() {
  answer_some();
  queue_some();
  if (!refused_.is_empty() || !sure_.is_empty() || queue_from_) world_.loop.on_next_turn(later_);
}

void Lessor::answer_some() {
  io::Slice slice = io::Slice::beside_others(world_.loop.budget(), config_.tuning.walk_step_items);
  while (!refused_.is_empty() && slice.take(work::kLeaseSeen)) refused_.pop_front().on_renewal({Renewal::Kind::not_primary, 0});
  while (!sure_.is_empty() && slice.take(work::kLeaseSeen)) {
    RenewalWait& wait = sure_.pop_front();
    if (const std::optional<Renewal> renewal = decide(wait)) wait.on_renewal(*renewal);
  }
}

// One round at a time: what is asked while it is under way shares the next one.
void Lessor::want_round() {
  if (replica::ReadWait::is_linked() || std::exchange(is_round_wanted_, true)) return;
  world_.loop.at_end_of_turn(hook_);
}

void Lessor::on_end_of_turn() {
  is_round_wanted_ = false;
  if (!is_primary()) return;
  asked_.take_all(waiting_);
  replica_.read_index(*this);
}

void Lessor::on_readable() {
  if (!leads()) return demote();
  sure_.take_all(asked_);
  if (!waiting_.is_empty()) want_round();
  go_on();
  revoke_expired();
  checkpoint_due();
}

void Lessor::on_refused(const base::Error& /*error*/) {
  if (!asked_.is_empty()) world_.observer.reached(base::Mark::renewal_lost_leadership);
  refused_.take_all(asked_);
  refused_.take_all(waiting_);
  go_on();
}

// --- renewing -------------------------------------------------------------------------------------------

bool Lessor::renew(LeaseId id, RenewalWait& wait) {
  ASSERT(!wait.is_linked());
  if (!is_primary() || !leads()) return false;
  wait.lease_ = id;
  waiting_.push_back(wait);
  want_round();
  return true;
}

// Behind its round. Turns may lie between them: what the majority said then holds for a renewal that came before, whenever it is answered.
std::optional<Renewal> Lessor::decide(RenewalWait& wait) {
  const LeaseId id = wait.lease_;
  if (!is_primary() || !leads()) return Renewal{Renewal::Kind::not_primary, 0};
  if (const Refusal refused = wait.refused_to_renew()) return Renewal{Renewal::Kind::forbidden, 0, *refused};
  const Lease* const lease = machine_.leases().find(id);
  if (lease == nullptr) return Renewal{Renewal::Kind::not_found, 0};
  const base::Instant now = world_.clock.now();
  const Timing& timing = timing_of(id, *lease);
  if (timing.expires_at <= now) {
    expiring_[id].push_back(wait);
    return std::nullopt;
  }
  // Or the next leader would give it no more than that.
  if (lease->remaining_ttl > 0 || timing.checkpointed_by > 0) {
    etcdserverpb::LeaseCheckpointRequest request;
    request.add_checkpoints()->set_id(static_cast<std::int64_t>(id));
    const bool is_under_way = clearing_.count(id) > 0;
    if (!is_under_way && !propose(Command::Kind::clear, id, encode_command(CommandKind::lease_checkpoint, request))) {
      return Renewal{Renewal::Kind::not_primary, 0};
    }
    clearing_[id].push_back(wait);
    return std::nullopt;
  }
  set_expiry(id, *lease, std::max(now, counts_from_) + seconds(ttl(*lease)));
  world_.observer.measures().add(measure::kLeasesRenewed);
  return Renewal{Renewal::Kind::renewed, ttl(*lease)};
}

void Lessor::tell(Waits& waits, LeaseId id, const Renewal& renewal) {
  const auto found = waits.find(id);
  if (found == waits.end()) return;
  base::IntrusiveList<RenewalWait> told;
  told.take_all(found->second);
  waits.erase(found);
  while (!told.is_empty()) told.pop_front().on_renewal(renewal);
}

// --- what is known ----------------------------------------------------------------------------------------

std::int64_t Lessor::ttl(const Lease& lease) const { return std::max(lease.granted_ttl, ttl_min_); }

base::Duration Lessor::remaining(const Lease& lease) const { return seconds(lease.remaining_ttl > 0 ? lease.remaining_ttl : ttl(lease)); }

std::optional<base::Instant> Lessor::expires_at(LeaseId id) {
  const Lease* const lease = is_primary() ? machine_.leases().find(id) : nullptr;
  return lease == nullptr ? std::nullopt : std::optional(timing_of(id, *lease).expires_at);
}

base::Instant Lessor::due(LeaseId id, const Lease& lease) const {
  if (!is_primary()) return {};
  const auto found = timings_.find(id);
  return found == timings_.end() ? counts_from_ + remaining(lease) : found->second.expires_at;
}

// --- time -------------------------------------------------------------------------------------------------

void Lessor::on_lease_granted(LeaseId id, const Lease& lease) {
  world_.observer.measures().add(measure::kLeasesGranted);
  world_.observer.measures().add(measure::kLeaseTtl, base::Duration(ttl(lease)));
  if (is_primary()) set_expiry(id, lease, world_.clock.now() + seconds(ttl(lease)));
  followers_.visit([id = id](LeaseFollower& follower) { follower.on_lease_came(id); });
}

void Lessor::on_lease_checkpointed(LeaseId id, const Lease& lease) {
  if (!is_primary()) return;
  set_checkpoint(id, lease, timing_of(id, lease));
}

void Lessor::on_lease_revoked(LeaseId id) {
  world_.observer.measures().add(measure::kLeasesRevoked);
  const auto found = timings_.find(id);
  const base::Instant due = found == timings_.end() ? counts_from_ : found->second.expires_at;
  followers_.visit([&](LeaseFollower& follower) { follower.on_lease_went(id, is_primary() ? due : base::Instant()); });
  if (found == timings_.end()) return;
  looks_.erase({found->second.look_at, id});
  if (found->second.checkpoint_at) checkpoints_.erase({*found->second.checkpoint_at, id});
  timings_.erase(found);
  tell(expiring_, id, {Renewal::Kind::not_found, 0});
  tell(clearing_, id, {Renewal::Kind::not_found, 0});
}

void Lessor::set_expiry(LeaseId id, const Lease& lease, base::Instant at) {
  const auto [timing, is_new] = timings_.try_emplace(id);
  if (!is_new) looks_.erase({timing->second.look_at, id});
  timing->second.expires_at = at;
  timing->second.look_at = at;
  looks_.emplace(at, id);
  set_checkpoint(id, lease, timing->second);
  if (!timer_.is_armed()) world_.clock.arm(timer_, world_.clock.now() + kScanInterval);
}

void Lessor::set_checkpoint(LeaseId id, const Lease& lease, Timing& timing) {
  if (timing.checkpoint_at) checkpoints_.erase({*timing.checkpoint_at, id});
  timing.checkpoint_at.reset();
  const base::Duration interval = config_.tuning.lease_checkpoint_interval;
  if (!config_.lease_checkpoint || remaining(lease) <= interval) return;
  timing.checkpoint_at = world_.clock.now() + interval;
  checkpoints_.emplace(*timing.checkpoint_at, id);
}

void Lessor::on_timer() {
  if (timings_.empty()) return;
  world_.clock.arm(timer_, world_.clock.now() + kScanInterval);
  find_expired();
  checkpoints_left_ = limits_.lease_checkpoints_per_scan;
  if (!expired_.empty() || is_checkpoint_due()) want_round();  // and on from there
  check_invariants();
}

void Lessor::check_invariants() const {
  ASSERT(is_primary() || timings_.empty());
  ASSERT(looks_.size() == timings_.size());
  ASSERT(!is_primary() || queue_from_ || timings_.size() == machine_.leases().all().size());
  ASSERT(checkpoints_.size() <= timings_.size());
}

// Each is looked at again when a request would have timed out: what was not revoked by then is tried again.
void Lessor::find_expired() {
  const std::uint64_t per_scan = limits_.lease_revokes_per_scan;
  // What so many scans find may wait to be revoked as there may be revocations under way.
  if (expired_.size() + per_scan > limits_.lease_revokes_under_way * per_scan) return world_.observer.reached(base::Mark::lease_ends_piled_up);
  const base::Instant now = world_.clock.now();
  for (std::uint64_t count = 0; !looks_.empty() && looks_.begin()->first <= now; ++count) {
    if (count == per_scan) return world_.observer.reached(base::Mark::lease_ends_put_off);
    const LeaseId id = looks_.begin()->second;
    looks_.erase(looks_.begin());
    Timing& timing = timings_.at(id);
    timing.look_at = now + config_.request_timeout();
    looks_.emplace(timing.look_at, id);
    expired_.push_back(id);
  }
}

void Lessor::revoke_expired() {
  if (expired_.empty() || !is_primary() || !leads()) return;
  const auto is_revoke = [](const Command* command) { return command->kind == Command::Kind::revoke; };
  auto free = limits_.lease_revokes_under_way - static_cast<std::uint64_t>(std::count_if(under_way_.begin(), under_way_.end(), is_revoke));
  while (free > 0 && !expired_.empty()) {
    const LeaseId id = expired_.front();
    const std::optional<base::Instant> at = expires_at(id);
    if (at && *at <= world_.clock.now()) {  // neither revoked meanwhile, nor granted anew
      etcdserverpb::LeaseRevokeRequest request;
      request.set_id(static_cast<std::int64_t>(id));
      if (!propose(Command::Kind::revoke, id, encode_command(CommandKind::lease_revoke, request))) return;  // until the next scan
      --free;
    } else {
      world_.observer.reached(base::Mark::lease_expiry_outdated);
    }
    expired_.pop_front();
  }
  if (!expired_.empty()) world_.observer.reached(base::Mark::lease_revokes_wait);
}

bool Lessor::is_checkpoint_due() const { return !checkpoints_.empty() && checkpoints_.begin()->first <= world_.clock.now(); }

void Lessor::checkpoint_due() {
  if (!is_checkpoint_due() || !leads()) return;
  const base::Instant now = world_.clock.now();
  etcdserverpb::LeaseCheckpointRequest request;
  for (; checkpoints_left_ > 0 && !checkpoints_.empty() && checkpoints_.begin()->first <= now; --checkpoints_left_) {
    const LeaseId id = checkpoints_.begin()->second;
    Timing& timing = timings_.at(id);
    const Lease& lease = *machine_.leases().find(id);
    set_checkpoint(id, lease, timing);  // again later, should this one be lost
    const std::int64_t left = std::chrono::ceil<std::chrono::seconds>(timing.expires_at - now).count();
    if (left <= 0 || left >= ttl(lease) || clearing_.count(id) > 0) continue;
    etcdserverpb::LeaseCheckpoint& one = *request.add_checkpoints();
    one.set_id(static_cast<std::int64_t>(id));
    one.set_remaining_ttl(left);
    timing.checkpointed_by = commands_proposed_ + 1;
  }
  if (checkpoints_left_ == 0 && is_checkpoint_due()) world_.observer.reached(base::Mark::lease_checkpoints_put_off);
  if (request.checkpoints_size() == 0) return;
  static_cast<void>(propose(Command::Kind::checkpoint, LeaseId::none, encode_command(CommandKind::lease_checkpoint, request)));
}

// --- through the log ----------------------------------------------------------------------------------------

bool Lessor::propose(Command::Kind kind, LeaseId id, std::string_view command_bytes) {
  Command& command = commands_.take(*this);
  command.kind = kind;
  command.lease = id;
  command.number = ++commands_proposed_;
  if (!replica_.propose(command_bytes, {}, kMemberRevision, command)) {
    commands_.give_back(command);
    return false;
  }
  timeouts_.begin(command);
  under_way_.push_back(&command);
  return true;
}

void Lessor::Command::on_expired() {
  lessor_.replica_.abandon(*this);
  lessor_.on_command_over(*this, false);
}

void Lessor::on_command_over(Command& command, bool is_applied) {
  command.Expiring::unlink();
  under_way_.erase(std::find(under_way_.begin(), under_way_.end(), &command));
  const Command::Kind kind = command.kind;
  const LeaseId id = command.lease;
  const std::uint64_t number = command.number;
  commands_.give_back(command);
  if (kind == Command::Kind::revoke && is_applied) world_.observer.measures().add(measure::kLeasesExpired);
  if (kind == Command::Kind::revoke && is_applied) return revoke_expired();  // else with the next scan: the replica may be at its end
  if (kind != Command::Kind::clear) return;
  is_applied ? on_cleared(id, number) : tell(clearing_, id, {Renewal::Kind::not_primary, 0});
}

void Lessor::on_cleared(LeaseId id, std::uint64_t number) {
  const auto timing = timings_.find(id);
  if (timing != timings_.end() && timing->second.checkpointed_by < number) timing->second.checkpointed_by = 0;
  const auto found = clearing_.find(id);
  if (found == clearing_.end()) return;
  sure_.take_all(found->second);
  clearing_.erase(found);
  go_on();
}

}  // namespace etcd
