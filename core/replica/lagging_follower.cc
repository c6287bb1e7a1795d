#include "core/replica/lagging_follower.h"

#include <algorithm>
#include <limits>

#include "core/base/assert.h"

namespace replica::inline lockstep_internal {

namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

constexpr base::Duration kWindow = 5s;        // a rate is measured over one to two windows
constexpr base::Duration kStallTimeout = 3s;  // a disk under heavy sync load may stall for this long
constexpr base::Duration kAWhile = 1s;
constexpr base::Duration kShortest = 100ms;                    // the minimum estimate
constexpr std::uint64_t kLongestMs = 7ULL * 24 * 3600 * 1000;  // no throttling for a longer estimate

// The follower reads its new store twice, to verify it and to open it. These are the durations as fractions of the transfer time.
constexpr int kCheckingPart = 4;
constexpr int kOpeningPart = 4;

constexpr std::uint64_t kFloorSeconds = 2000;  // at the floor rate, the WAL space fills in this time
constexpr std::uint64_t kFloorBytes = 1000;    // the minimum floor, for a small WAL space
constexpr std::uint64_t kFloorEntries = 100;   // the floor when the store's limit sets the rate

std::uint64_t milliseconds(base::Duration duration) { return static_cast<std::uint64_t>(std::max(duration, kShortest) / 1ms); }

std::uint64_t less(std::uint64_t most, std::uint64_t used) { return most - std::min(most, used); }

// How much of a limit may be used per second. Returns nullopt if even the floor rate would exhaust the limit.
std::optional<std::uint64_t> share(std::uint64_t left_to_aim, std::uint64_t left, std::uint64_t floor, base::Duration time) {
  const std::uint64_t ms = milliseconds(time);
  if (floor * ms / 1000 > left) return std::nullopt;
  return std::max(floor, left_to_aim * 1000 / ms);
}

}  // namespace

// --- speed ------------------------------------------------------------------------------------------

void Speed::begin(base::Instant now, std::uint64_t amount) { older_ = newer_ = moved_ = {now, amount}; }

void Speed::sample(base::Instant now, std::uint64_t amount) {
  if (amount > moved_.amount) moved_ = {now, amount};
  if (now - newer_.at < kWindow) return;
  older_ = newer_;
  newer_ = {now, amount};
}

std::optional<base::Duration> Speed::time_for(std::uint64_t amount, base::Instant now, base::Duration timeout) const {
  const std::uint64_t way = moved_.amount - std::min(moved_.amount, older_.amount);
  if (way == 0 || now - moved_.at > timeout) return std::nullopt;
  const std::uint64_t ms = amount / way * milliseconds(now - older_.at) + amount % way * milliseconds(now - older_.at) / way;
  return base::Duration(1ms) * static_cast<std::int64_t>(std::min(ms, kLongestMs));
}

// --- the member -------------------------------------------------------------------------------------

LaggingFollower::LaggingFollower(base::LogIndex applied, base::Instant now)
    : applied_(applied), began_(now), phase_began_(now), matched_(applied) {
  read_.begin(now, 0);
}

void LaggingFollower::on_arrived(base::Instant now) {
  ASSERT(phase_ != Phase::following);
  if (phase_ == Phase::reading) reading_took_ = now - began_;
  phase_ = Phase::following;
  phase_began_ = now;
  followed_.begin(now, matched_.value());
  goal_at_ = now;
}

void LaggingFollower::sample(base::Instant now, base::LogIndex matched, base::LogIndex last) {
  if (phase_ == Phase::reading) {
    const SourceProgress& progress = reading_->progress;
    read_.sample(now, progress.read_bytes);
    if (!pinned_before_ && progress.pinned_bytes_max > 0) {
      pinned_before_ = progress.pinned_bytes;
      pinned_from_ = last;
    }
    if (!reading_->is_over) return;
    phase_ = Phase::ending;
    phase_began_ = now;
    reading_took_ = now - began_;
  }
  if (phase_ != Phase::following) return;
  matched_ = std::max(matched_, matched);
  followed_.sample(now, matched_.value());
  if (goal_ == base::LogIndex()) goal_ = last;
  if (now - goal_at_ < kAWhile) return;
  has_caught_up_ = matched_ >= goal_ && now - phase_began_ >= reading_took_ / kOpeningPart;
  goal_ = last;
  goal_at_ = now;
}

std::optional<base::Duration> LaggingFollower::time_to_read(base::Instant now) const {
  const SourceProgress& progress = reading_->progress;
  const bool has_just_begun = now - phase_began_ < kAWhile && progress.read_bytes < progress.bytes / 100;
  if (progress.bytes == 0 || has_just_begun) return std::nullopt;
  return read_.time_for(less(progress.bytes, progress.read_bytes), now, kStallTimeout);
}

std::optional<base::Duration> LaggingFollower::time_left(base::Instant now, base::LogIndex last) const {
  const base::Duration so_far = now - phase_began_;
  const base::Duration opening = reading_took_ / kOpeningPart;
  switch (phase_) {
    case Phase::reading: {
      const std::optional<base::Duration> rest = time_to_read(now);
      if (!rest) return std::nullopt;
      const base::Duration whole = so_far + *rest;
      return *rest + whole / kCheckingPart + whole / kOpeningPart;
    }
    case Phase::ending: {
      // The follower reports no progress in this phase, so the estimate grows with the time already spent.
      if (so_far > 2 * reading_took_ + kStallTimeout) return std::nullopt;
      return std::max(reading_took_ / kCheckingPart - so_far, so_far / 4) + opening;
    }
    case Phase::following: {
      // While the follower opens its store, its log may be full and accept no entries.
      const base::Duration timeout = reading_took_ + kStallTimeout;
      const std::optional<base::Duration> rest = followed_.time_for(last.since(std::min(last, matched_)), now, timeout);
      if (!rest && so_far > timeout) return std::nullopt;
      return std::max(opening - so_far, base::Duration()) + rest.value_or(base::Duration(kAWhile));
    }
  }
  return std::nullopt;
}

// How many more entries can be written, at the average cost so far, before the store pins too much and aborts the snapshot.
std::optional<std::uint64_t> LaggingFollower::entries_by_store(base::Instant now, base::LogIndex last) const {
  constexpr std::uint64_t kAny = std::numeric_limits<std::uint64_t>::max();
  const SourceProgress& progress = reading_->progress;
  if (phase_ != Phase::reading || !pinned_before_) return kAny;
  const std::uint64_t entries = last.since(std::min(last, pinned_from_));
  const std::uint64_t grown = less(progress.pinned_bytes, *pinned_before_);
  if (entries == 0 || grown < entries) return kAny;
  const std::uint64_t left = less(progress.pinned_bytes_max, progress.pinned_bytes) / (grown / entries);
  return share(left / 8 * 7, left, kFloorEntries, *time_to_read(now));
}

std::optional<Rate> LaggingFollower::pace(base::Instant now, base::LogIndex last, const WalSpace& room) const {
  const std::optional<base::Duration> time = time_left(now, last);
  if (!time) return std::nullopt;
  // Entries that the follower already has count too. Otherwise writes could keep pace with the follower, and it would never catch up.
  const std::uint64_t behind = last.since(std::min(last, applied_)) * room.entry_bytes;
  const std::uint64_t floor = std::max(room.bytes / kFloorSeconds, kFloorBytes);
  const std::optional<std::uint64_t> bytes = share(less(room.bytes / 4 * 3, behind), less(room.bytes, room.used_bytes), floor, *time);
  const std::optional<std::uint64_t> entries = entries_by_store(now, last);
  if (!bytes || !entries) return std::nullopt;
  return Rate{*entries, *bytes};
}

}  // namespace replica
