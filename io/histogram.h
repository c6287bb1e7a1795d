// io/histogram.h: a histogram of durations, with a fixed size and exponentially growing buckets.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace io::inline lockstep_internal {

struct HistogramBounds {
  base::Duration first = std::chrono::milliseconds(1);  // the upper bound of the first bucket
  std::size_t count = 14;
};

// Each doubling of the duration is divided into 2^kPrecisionBits buckets of equal width, but none is narrower than the first.
template <unsigned kPrecisionBits, std::size_t kCapacity>
class BasicHistogram {
 public:
  using Bounds = HistogramBounds;
  static constexpr std::size_t kBoundsMax = kCapacity;

  BasicHistogram() = default;
  // Requires: 0 < bounds.count <= kBoundsMax, and `first` is above zero.
  explicit constexpr BasicHistogram(Bounds bounds) : bounds_(bounds) {}

  void add(base::Duration duration) {
    // A duration belongs to the first bound that it does not exceed.
    const auto units = static_cast<std::uint64_t>(std::max<std::int64_t>(duration.count() - 1, 0) / bounds_.first.count());
    const auto shift = static_cast<std::size_t>(std::bit_width(units >> (kPrecisionBits + 1)));
    ++counts_[std::min<std::size_t>((shift << kPrecisionBits) + (units >> shift), bounds_.count)];
    ++count_;
    sum_ += duration;
    max_ = std::max(max_, duration);
  }
  void clear() { *this = BasicHistogram(bounds_); }

  std::size_t bound_count() const { return bounds_.count; }
  // Requires: index < bound_count().
  base::Duration bound(std::size_t index) const {
    const std::size_t shift = std::max<std::size_t>(index >> kPrecisionBits, 1) - 1;
    return bounds_.first * static_cast<std::int64_t>((index - (shift << kPrecisionBits) + 1) << shift);
  }
  // The durations above the previous bound and up to this one. With bound_count(), those above all bounds.
  std::uint64_t between(std::size_t index) const { return counts_[index]; }
  std::uint64_t count() const { return count_; }
  base::Duration sum() const { return sum_; }
  base::Duration max() const { return max_; }

  // The quantile `parts` / 1000, rounded up to the bound of its bucket but never above max(). Zero if the histogram is empty.
  base::Duration permille(unsigned parts) const {
    const std::uint64_t rank = std::max<std::uint64_t>(1, count_ / 1000 * parts + (count_ % 1000 * parts + 999) / 1000);
    std::uint64_t seen = 0;
    for (std::size_t index = 0; index < bounds_.count; ++index) {
      seen += counts_[index];
      if (seen >= rank) return std::min(bound(index), max_);
    }
    return max_;
  }

 private:
  Bounds bounds_;
  std::array<std::uint64_t, kCapacity + 1> counts_{};
  std::uint64_t count_ = 0;
  base::Duration sum_{};
  base::Duration max_{};
};

// Metrics use this histogram, in which each bound is twice the previous one.
using Histogram = BasicHistogram<0, 24>;

// Benchmarks use this histogram. It covers one nanosecond to a century, and its quantiles are at most 1.6 % too large.
class PreciseHistogram : public BasicHistogram<6, std::size_t{64} * 57> {
 public:
  PreciseHistogram() : BasicHistogram({base::Duration(1), kBoundsMax}) {}
};

}  // namespace io
