#include "io/real/loop.h"

#include <poll.h>
#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <optional>

#include "core/base/assert.h"
#include "io/real/shortage.h"

namespace io::real::inline lockstep_internal {

namespace {

constexpr int kEventCountMax = 256;  // of one wait, hence of one turn: a connection that opens or ends takes some 20 us, which nobody pays for
// What connections ask for in one turn. Each of them does a small step, however many there are.
constexpr base::Duration kInputShare = kTurnMax / 2;

std::uint64_t packed(SourceId id) { return (static_cast<std::uint64_t>(id.generation) << 32U) | id.slot; }

SourceId unpacked(std::uint64_t word) {
  return SourceId{static_cast<std::uint32_t>(word), static_cast<std::uint32_t>(word >> 32U)};
}

bool control(int epoll, int operation, SourceId id, int fd, std::uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.u64 = packed(id);
  return ::epoll_ctl(epoll, operation, fd, &event) == 0;
}

// As epoll_wait(), for less than a second. epoll_pwait2() would need Linux 5.11, and older seccomp profiles forbid it.
int wait_briefly(int epoll, std::array<epoll_event, kEventCountMax>& events, base::Duration time) {
  pollfd readable{epoll, POLLIN, 0};
  const timespec timeout{0, std::max(time, base::Duration::zero()).count()};
  if (::ppoll(&readable, 1, &timeout, nullptr) == 0) return 0;
  return ::epoll_wait(epoll, events.data(), kEventCountMax, 0);
}

}  // namespace

RealLoop::RealLoop(RealClock& clock) : clock_(clock) {
  while (!(epoll_ = Descriptor(::epoll_create1(EPOLL_CLOEXEC))).is_open()) on_shortage("epoll descriptor", errno);
}

void RealLoop::forget(EndOfTurn& hook) {
  end_of_turn_.forget(hook);
  hand_off_.forget(hook);
  next_turn_.forget(hook);
  this_turn_.forget(hook);
}

void RealLoop::finish_turn() {
  end_of_turn_.run();
  hand_off_.run();
  ASSERT(end_of_turn_.is_empty());  // a hand-off asks for nothing
}

int RealLoop::wait_milliseconds(base::Duration wait_max) const {
  if (!again_.empty() || !next_turn_.is_empty()) return 0;
  base::Duration wait = wait_max;
  if (const auto timer = clock_.until_next_timer(); timer && (wait < base::Duration::zero() || *timer < wait)) wait = *timer;
  if (wait < base::Duration::zero()) return -1;
  // Rounded up: waking before a timer is due would be a turn for nothing.
  const std::int64_t milliseconds = std::chrono::ceil<std::chrono::milliseconds>(wait).count();
  return static_cast<int>(std::min<std::int64_t>(milliseconds, std::numeric_limits<int>::max()));
}

void RealLoop::wait(base::Duration wait_max) {
  std::array<epoll_event, kEventCountMax> events;
  const int milliseconds = wait_milliseconds(wait_max);
  // A timer that is due within a millisecond, such as that of a group commit, must not be rounded up.
  const std::optional<base::Duration> timer = milliseconds == 1 ? clock_.until_next_timer() : std::nullopt;
  const bool is_short = timer && *timer < std::chrono::milliseconds(1);
  int count = is_short ? wait_briefly(epoll_.get(), events, *timer) : ::epoll_wait(epoll_.get(), events.data(), kEventCountMax, milliseconds);
  if (count < 0) {
    ASSERT(errno == EINTR);  // a debugger, or the process was stopped and continued
    count = 0;
  }
  inputs_.clear();
  next_input_ = 0;
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<std::size_t>(i)];
    inputs_.push_back({unpacked(event.data.u64), event.events});
  }
}

void RealLoop::run_turn(base::Duration wait_max) {
  finish_turn();
  if (next_input_ == inputs_.size()) wait(wait_max);
  clock_.begin_turn();
  budget().begin_turn();
  again_now_.swap(again_);
  this_turn_.swap(next_turn_);

  while (next_input_ < inputs_.size() && budget().spent() < kInputShare) {
    const Input input = inputs_[next_input_++];
    deliver(input.id, input.events);
  }
  // After the kernel's events: a source that has just handled one has usually nothing left to be called for.
  for (const SourceId id : again_now_) deliver(id, 0);
  again_now_.clear();
  clock_.fire_due();
  this_turn_.run();
  finish_turn();
  last_length_ = clock_.since_turn_began();
  lengths_.add(last_length_);
}

void RealLoop::deliver(SourceId id, std::uint32_t events) {
  if (is_enrolled(id)) slots_[id.slot].source->on_ready(events);
}

SourceId RealLoop::enroll(Source& source) {
  if (first_free_ == kNoSlot) {
    first_free_ = static_cast<std::uint32_t>(slots_.size());
    slots_.push_back(Slot{.next_free = kNoSlot});
  }
  const std::uint32_t slot = first_free_;
  first_free_ = slots_[slot].next_free;
  slots_[slot].source = &source;
  return SourceId{slot, slots_[slot].generation};
}

void RealLoop::retire(SourceId id) {
  ASSERT(is_enrolled(id));
  Slot& slot = slots_[id.slot];
  slot.source = nullptr;
  ++slot.generation;
  if (slot.generation == 0) slot.generation = 1;
  slot.next_free = first_free_;
  first_free_ = id.slot;
}

bool RealLoop::is_enrolled(SourceId id) const {
  return id.slot < slots_.size() && slots_[id.slot].source != nullptr && slots_[id.slot].generation == id.generation;
}

bool RealLoop::try_watch(SourceId id, int fd, std::uint32_t events) {
  if (control(epoll_.get(), EPOLL_CTL_ADD, id, fd, events)) return true;
  ASSERT(errno == ENOSPC || errno == ENOMEM);  // otherwise it is not ours to watch
  return false;
}

void RealLoop::watch(SourceId id, int fd, std::uint32_t events) {
  while (!try_watch(id, fd, events)) on_shortage("epoll watch", errno);
}

void RealLoop::watch_other(SourceId id, int fd, std::uint32_t events) {
  ASSERT(control(epoll_.get(), EPOLL_CTL_MOD, id, fd, events));  // needs nothing new
}

}  // namespace io::real
