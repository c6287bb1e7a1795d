#include "io/recording/loop.h"

#include <utility>

#include "io/work_list.h"

namespace io::recording::inline lockstep_internal {

namespace {

// Both wrap, so that any two instants have a distance.
std::uint64_t distance(base::Instant from, base::Instant to) {
  return static_cast<std::uint64_t>(to.since_start().count()) - static_cast<std::uint64_t>(from.since_start().count());
}
base::Instant later_by(base::Instant from, std::uint64_t nanoseconds) {
  return base::Instant(base::Duration(static_cast<std::int64_t>(static_cast<std::uint64_t>(from.since_start().count()) + nanoseconds)));
}

}  // namespace

Loop::Loop(Context& context) : context_(context) {
  if (context_.inner != nullptr) share_budget_of(context_.inner->loop);
}

Loop::~Loop() {
  for (const std::unique_ptr<Later>& later : later_.all()) {
    if (later->hook != nullptr) drop_pending(*later->hook);
  }
}

std::uint64_t Loop::paid() { return budget().count(Work::kilobyte); }

void Loop::pay_up_to(std::uint64_t kilobytes) {
  if (kilobytes > paid()) budget().pay(Work::kilobyte, kilobytes - paid());
}

void Loop::begin() {
  if (is_in_turn_) return;
  open_turn();
  context_.inner->loop.at_end_of_turn(inner_end_);
}

// An input may arrive after our turn has ended but within the same turn of the inner world. It then continues with that turn's budget.
void Loop::open_turn() {
  is_in_turn_ = true;
  const base::Instant before = std::exchange(now_, context_.inner->clock.now());
  context_.log.strand().buffer.add({Entry::turn, budget().steps() > 0 ? 1U : 0U, 0, distance(before, now_)});
}

void Loop::begin(const Record& turn) {
  now_ = later_by(now_, turn.number);
  if (turn.object == 0) budget().begin_turn();
}

void Loop::input(Entry entry, std::uint64_t object, std::string_view bytes) {
  begin();
  context_.log.strand().buffer.add({entry, object, paid(), 0, bytes});
}

void Loop::at_end_of_turn(io::EndOfTurn& hook) {
  ending_.ask(hook);
  // A request between turns causes a turn.
  if (!is_in_turn_ && context_.inner != nullptr) context_.inner->loop.at_end_of_turn(inner_end_);
}

void Loop::on_inner_turn_ended() {
  if (!is_in_turn_) open_turn();
  input(Entry::turn_end, 0);
  end_turn();
  context_.log.hand_over();
}

void Loop::end_turn() {
  ending_.run();
  is_in_turn_ = false;
}

void Loop::on_next_turn(io::EndOfTurn& hook) {
  Later*& later = later_by_hook_[&hook];
  if (later != nullptr) return;
  later = &later_.take(*this);
  later->hook = &hook;
  add_pending(hook);
  if (context_.inner != nullptr) context_.inner->loop.on_next_turn(later->inner);
}

void Loop::forget(io::EndOfTurn& hook) {
  ending_.forget(hook);
  const auto found = later_by_hook_.find(&hook);
  if (found == later_by_hook_.end()) return;
  found->second->inner.cancel();
  drop_pending(release(*found->second));
}

io::EndOfTurn& Loop::release(Later& later) {
  later_by_hook_.erase(later.hook);
  later_.give_back(later);
  return *std::exchange(later.hook, nullptr);
}

void Loop::Later::on_inner_turn() {
  loop.input(Entry::later_hook, number);
  call_pending(loop.release(*this));
}

bool Loop::run_later(std::uint64_t number) {
  Later* const later = later_.find(number);
  if (later == nullptr || later->hook == nullptr) return false;
  call_pending(release(*later));
  return true;
}

Clock::~Clock() {
  for (const std::unique_ptr<Armed>& armed : armed_.all()) {
    if (armed->timer != nullptr) mark_idle(*armed->timer);
  }
}

base::WallTime Clock::wall_now() const {
  return {static_cast<std::int64_t>(context_.log.number({Entry::wall_time}, [&] { return context_.inner->clock.wall_now().nanoseconds; }))};
}

// Each request reads the clock several times, and no metric needs a finer resolution.
base::Instant Clock::moment() const {
  constexpr std::uint64_t kStepNanoseconds = 1024;
  const std::uint64_t steps =
      context_.log.number({Entry::moment}, [&] { return distance(loop_.now(), context_.inner->clock.moment()) / kStepNanoseconds; });
  return later_by(loop_.now(), steps * kStepNanoseconds);
}

void Clock::arm(io::Timer& timer, base::Instant at) {
  Armed& armed = timer.is_armed() ? *armed_.find(order_of(timer)) : armed_.take(*this);
  armed.timer = &timer;
  mark_armed(timer, at, armed.number);
  context_.log.record_call({Entry::arm, armed.number, distance(loop_.now(), at)});
  if (context_.inner != nullptr) context_.inner->clock.arm(armed.inner, at);
}

void Clock::disarm(io::Timer& timer) {
  Armed& armed = *armed_.find(order_of(timer));
  armed.inner.disarm();
  release(armed);
}

io::Timer& Clock::release(Armed& armed) {
  mark_idle(*armed.timer);
  armed_.give_back(armed);
  return *std::exchange(armed.timer, nullptr);
}

void Clock::Armed::on_inner_timer() {
  clock.loop_.input(Entry::timer, number);
  call(clock.release(*this));
}

bool Clock::fire(std::uint64_t number) {
  Armed* const armed = armed_.find(number);
  if (armed == nullptr || armed->timer == nullptr) return false;
  call(release(*armed));
  return true;
}

}  // namespace io::recording
