#include "io/real/connection_limiter.h"

#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace io::real::inline lockstep_internal {

namespace {

// Descriptors for the WAL, the store, snapshots, peer connections, DNS lookups, and the reserved slots of two listeners.
constexpr std::uint64_t kReserve = 192;
constexpr std::uint64_t kOwnShare = 6;  // each listener gets this fraction of the reserve

// A large store also keeps each of its volumes open, and has twice as many while it installs a snapshot.
constexpr std::uint64_t kVolumeReserve = 1024;

std::uint64_t reserve_of(std::uint64_t limit) { return std::min(kReserve, limit / 2); }
std::uint64_t volume_reserve_of(std::uint64_t limit) { return std::min(kVolumeReserve, limit / 4096 * 256); }

}  // namespace

std::uint64_t raise_descriptor_limit() {
  rlimit limit{};
  ASSERT(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  const rlimit raised{limit.rlim_max, limit.rlim_max};
  if (limit.rlim_cur < limit.rlim_max && ::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  return limit.rlim_cur;
}

std::uint64_t soft_descriptor_limit() {
  rlimit limit{};
  ASSERT(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  return limit.rlim_cur;
}

ConnectionLimiter::ConnectionLimiter(std::uint64_t descriptor_limit)
    : own_(std::max<std::uint64_t>(reserve_of(descriptor_limit) / kOwnShare, 1)),
      shared_(descriptor_limit - reserve_of(descriptor_limit) - volume_reserve_of(descriptor_limit)) {}

void ConnectionLimiter::forget(ConnectionSlotListener& listener) { std::erase(waiting_, &listener); }

void ConnectionLimiter::release_slot() {
  ASSERT(taken_ > 0);
  --taken_;
  for (ConnectionSlotListener* const listener : std::exchange(waiting_, {})) listener->on_slot_free();
}

ConnectionSlot::ConnectionSlot(ConnectionLimiter& limiter, std::shared_ptr<std::uint64_t> taken_of_listener)
    : limiter_(&limiter), taken_of_listener_(std::move(taken_of_listener)) {
  ++limiter.taken_;
  ++*taken_of_listener_;
}

ConnectionSlot::ConnectionSlot(ConnectionSlot&& other) noexcept
    : limiter_(std::exchange(other.limiter_, nullptr)), taken_of_listener_(std::move(other.taken_of_listener_)) {}

ConnectionSlot::~ConnectionSlot() {
  if (limiter_ == nullptr) return;
  --*taken_of_listener_;
  limiter_->release_slot();
}

}  // namespace io::real
