#include "core/service/leader/ticker.h"

#include <algorithm>
#include <utility>

#include "core/base/mark.h"

namespace service::inline lockstep_internal {

namespace {

// All fire in one turn, and each may have to read rows from the disk.
constexpr std::uint64_t kTimersPerTick = 4;
// A timer that is too slow should not delay the others for long.
constexpr base::Duration kRestMax = std::chrono::milliseconds(100);

}  // namespace

void Ticker::on_leader(base::MemberId leader) {
  if (is_proposed_ && !is_stopped_) context_.world.observer.reached(base::Mark::service_tick_abandoned);
  if (std::exchange(is_proposed_, false)) context_.replica.abandon(*this);
  for (ExtraTick& extra : extra_ticks_) {
    if (std::exchange(extra.is_proposed, false)) context_.replica.abandon(extra);
  }
  timer_.disarm();
  term_.reset();
  refusal_count_ = 0;
  if (!is_stopped_ && leader == context_.machine.member()) term_ = context_.replica.status().term;
}

void Ticker::stop() {
  is_stopped_ = true;
  on_leader(base::MemberId::none);
}

// Whether the timers that wait for space may run. It is called for every entry, and mostly there are none.
bool Ticker::may_unpark() const {
  return context_.machine.tables().size(context_.machine.schema().parked()) > 0 && context_.allows(Growth::reserve);
}

bool Ticker::should_retry_for_disk() const {
  const Machine& machine = context_.machine;
  if (machine.tables().size(machine.schema().parked()) == 0 || context_.world.clock.now() < retries_for_disk_at_) return false;
  return machine.work().first_parked_for_disk() && context_.disks.room().cleanup > 0 && !machine.alarms().is_active(etcdserverpb::CORRUPT);
}

std::optional<base::Instant> Ticker::next_tick() const {
  const Machine& machine = context_.machine;
  if (machine.tables().size(machine.schema().deadlines()) + machine.tables().size(machine.schema().parked()) == 0) return std::nullopt;
  // Before the first entry of its term is applied, the last stamp is another leader's.
  if (is_proposed_ || term_ != machine.backend().applied_term()) return std::nullopt;
  if (context_.is_below_floor() || !machine.has_accepted_build()) return std::nullopt;
  if (context_.is_resuming()) return std::nullopt;
  if (should_retry_for_disk()) return std::max(context_.world.clock.now(), rests_until_);
  const std::optional<Deadline> timer = machine.work().next(may_unpark());
  if (!timer) return std::nullopt;
  const Header& header = machine.header();
  if (!header.last_stamp || timer->at <= header.now) return std::max(context_.world.clock.now(), rests_until_);
  const base::Duration remaining = timer->at - header.now;
  return *header.last_stamp +
         std::min(remaining, std::clamp<base::Duration>(remaining / 10, std::chrono::seconds(1), std::chrono::hours(1)));
}

// Most entries only postpone the tick, and on_timer() finds that out.
void Ticker::schedule_tick() {
  const std::optional<base::Instant> at = next_tick();
  if (at && (!timer_.is_armed() || *at < armed_for_)) arm(*at);
}

void Ticker::arm(base::Instant at) {
  armed_for_ = at;
  context_.world.clock.arm(timer_, at);
}

// A timer that sets itself again counts once, so each task does one step in a round.
std::uint64_t Ticker::plan_round(std::size_t tick_count) {
  const Machine& machine = context_.machine;
  const Header& header = machine.header();
  const base::Instant now = context_.world.clock.now();
  const lockstep::Time cluster_now = header.now + (now - header.last_stamp.value_or(now));
  std::uint64_t count = 0;
  round_cost_ = {};
  std::optional<Deadline> next = machine.work().next(may_unpark());
  for (; next && next->at <= cluster_now && count < kTimersPerTick * tick_count; ++count) {
    const base::Duration cost = machine.work().cost(next->table);
    if (count > 0 && round_cost_ + cost > io::kTurnShare) break;
    round_cost_ += cost;
    next = machine.work().next(may_unpark(), &*next);
  }
  return std::max<std::uint64_t>(count, 1);
}

std::string_view Ticker::choose_action() {
  constexpr int kTimeoutsUntilRetry = 5;
  if (refusal_count_ < 2) return refusal_count_ == 0 && should_retry_for_disk() ? kTickThatUnparks : "";
  retries_for_disk_at_ = context_.world.clock.now() + kTimeoutsUntilRetry * context_.config.election_timeout;
  return kTickThatParks;
}

void Ticker::on_timer() {
  const std::optional<base::Instant> at = next_tick();
  const base::Instant now = context_.world.clock.now();
  if (!at) return;
  if (*at > now) return arm(*at);
  const bool may_grow = context_.allows(Growth::reserve);
  const std::string_view action = choose_action();
  const auto tick = [&](std::uint64_t timer_count) {
    return encode({CommandKind::tick, context_.machine.build(), timer_count, may_grow ? "" : kTickWithoutGrowth, action});
  };
  // Near a limit, the next entry must wait until the size of this one is known.
  const bool is_near_limit = may_grow && (!context_.allows(Growth::rows) || context_.machine.is_short_of_space());
  std::uint64_t left = plan_round(is_near_limit ? 1 : extra_ticks_.size() + 1);
  if (refusal_count_ > 0) left = 1;
  if (action == kTickThatUnparks) left = kTimersPerTick;
  for (ExtraTick& extra : extra_ticks_) {
    if (left <= kTimersPerTick || extra.is_proposed) continue;
    extra.is_proposed = context_.replica.propose(tick(kTimersPerTick), {}, 0, extra).has_value();
    left -= kTimersPerTick;
  }
  is_proposed_ = context_.replica.propose(tick(std::min(left, kTimersPerTick)), {}, 0, *this).has_value();
  if (!is_proposed_) arm(now + context_.config.heartbeat_interval / 10);
}

void Ticker::on_applied(std::string response) {
  const Answer answer = Answer::decode(std::move(response));
  const bool is_refused = answer.is(Answer::Kind::error) && answer.is_error(status_of(node::ErrorId::no_space));
  refusal_count_ = is_refused ? refusal_count_ + 1 : 0;
  rests_until_ = context_.world.clock.now() + std::min(round_cost_, kRestMax);
  is_proposed_ = false;
  schedule_tick();
}

void Ticker::on_refused(const base::Error& /*error*/) {
  is_proposed_ = false;
  if (term_) arm(context_.world.clock.now() + context_.config.heartbeat_interval);
}

}  // namespace service
