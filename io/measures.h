// io/measures.h: the counters, gauges and histograms behind a member's metrics.
//
// A member's behaviour never depends on them. Use them only on the loop. Measures that a service defines, such as kinds of requests, are
// identified by numbers whose meaning only the service knows.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "io/histogram.h"
#include "io/label_counts.h"

namespace io::inline lockstep_internal {

// measure_list.h defines these enumerations.
enum class Count : std::uint8_t;
enum class Timed : std::uint8_t;
enum class Tallied : std::uint8_t;
enum class TimedByKind : std::uint8_t;

// Measures that an application defines. It gives those of each type distinct slots below kOwnSlots.
inline constexpr std::size_t kOwnSlots = 16;
struct OwnCount {
  std::uint8_t slot = 0;
};
struct OwnGauge {
  std::uint8_t slot = 0;
};
struct OwnTally {
  std::uint8_t slot = 0;
};
struct OwnTimed {
  std::uint8_t slot = 0;
  Histogram::Bounds bounds;
};

// Snapshot transfers to or from one peer. One runs at a time.
class Transfers {
 public:
  void begin(base::Instant now) { began_ = now; }
  // Has no effect if no transfer is in progress.
  void end(bool is_complete, base::Instant now);

  bool is_under_way() const { return began_.has_value(); }
  bool has_begun() const { return is_under_way() || failures_ + took_.count() > 0; }  // at least once
  std::uint64_t complete_count() const { return took_.count(); }
  std::uint64_t failure_count() const { return failures_; }
  const Histogram& took() const { return took_; }  // completed transfers only

 private:
  std::optional<base::Instant> began_;
  std::uint64_t failures_ = 0;
  Histogram took_{Histogram::Bounds{std::chrono::milliseconds(100), 10}};
};

// The measures for one peer.
struct PeerMeasures {
  std::uint64_t sent_bytes = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t send_failures = 0;     // how often this side dropped messages
  std::uint64_t receive_failures = 0;  // connections closed because of invalid input
  std::uint64_t disconnects = 0;
  Histogram round_trip{Histogram::Bounds{std::chrono::microseconds(100), 16}};
  Transfers sent_snapshots;
  Transfers received_snapshots;
};

class Measures {
 public:
  using ByKind = std::map<std::pair<std::uint8_t, bool>, Histogram>;

  Measures();

  void add(Count what, std::uint64_t count = 1) { counts_[static_cast<std::size_t>(what)] += count; }
  void add(Timed what, base::Duration duration) { times_[static_cast<std::size_t>(what)].add(duration); }
  void add(Tallied what, const LabelCounts::Words& words) { tallies_[static_cast<std::size_t>(what)].add(words); }
  void set(Tallied what, const LabelCounts::Words& words, std::uint64_t value) {
    tallies_[static_cast<std::size_t>(what)].set(words, value);
  }
  void add(TimedByKind what, std::uint8_t kind, bool is_good, base::Duration duration);
  void add(OwnCount what, std::uint64_t count = 1) { own_counts_[what.slot] += count; }
  void add(OwnTally what, const LabelCounts::Words& words) { own_tallies_[what.slot].add(words); }
  void add(const OwnTimed& what, base::Duration duration) {
    std::optional<Histogram>& times = own_times_[what.slot];
    if (!times) times.emplace(what.bounds);
    times->add(duration);
  }
  void come(OwnGauge what) { ++own_gauges_[what.slot]; }
  void go(OwnGauge what) { --own_gauges_[what.slot]; }
  void set(OwnGauge what, std::int64_t value) { own_gauges_[what.slot] = value; }
  // Counts a slow apply if a log entry or a read took too long.
  void note_apply(base::Duration duration);
  void set_slow_apply(base::Duration above) { slow_apply_ = above; }
  // Returns a peer's metrics, which are kept after it has left the cluster. The reference stays valid.
  PeerMeasures& peer(base::MemberId member) { return peers_[member]; }

  std::uint64_t of(Count what) const { return counts_[static_cast<std::size_t>(what)]; }
  const Histogram& of(Timed what) const { return times_[static_cast<std::size_t>(what)]; }
  const LabelCounts& of(Tallied what) const { return tallies_[static_cast<std::size_t>(what)]; }
  const ByKind& of(TimedByKind what) const { return by_kind_[static_cast<std::size_t>(what)]; }
  std::uint64_t of(OwnCount what) const { return own_counts_[what.slot]; }
  std::int64_t of(OwnGauge what) const { return own_gauges_[what.slot]; }
  const LabelCounts& of(OwnTally what) const { return own_tallies_[what.slot]; }
  Histogram of(const OwnTimed& what) const { return own_times_[what.slot].value_or(Histogram(what.bounds)); }
  const std::map<base::MemberId, PeerMeasures>& peers() const { return peers_; }

 private:
  // One element for each enumerator.
  std::vector<std::uint64_t> counts_;
  std::vector<Histogram> times_;
  std::vector<LabelCounts> tallies_;
  std::vector<ByKind> by_kind_;

  std::array<std::uint64_t, kOwnSlots> own_counts_{};
  std::array<std::int64_t, kOwnSlots> own_gauges_{};
  std::array<LabelCounts, kOwnSlots> own_tallies_;
  std::array<std::optional<Histogram>, kOwnSlots> own_times_;
  std::map<base::MemberId, PeerMeasures> peers_;
  base::Duration slow_apply_ = std::chrono::milliseconds(100);
};

}  // namespace io
