// core/etcd/ui/history.h: the last hour of this member's metrics, sampled every ten seconds for the charts of /ui.
//
// Every value can also be derived from /metrics. The history takes 50 KB, regardless of the load.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/time.h"
#include "core/etcd/request/service_context.h"
#include "core/node/metrics/process_sample.h"
#include "core/rpc/server.h"
#include "io/clock.h"
#include "io/histogram.h"

namespace etcd::inline lockstep_internal {

// The sum of any number of latency histograms that have the same bucket bounds.
class Durations {
 public:
  void add(const io::Histogram& histogram);
  // The observations that were added after `before` was taken.
  Durations since(const Durations& before) const;
  // The percentile in microseconds, interpolated linearly percentile its bucket. Empty if there are no observations.
  std::optional<std::int64_t> percentile(std::uint64_t percent) const;

 private:
  io::Histogram::Bounds bounds_;
  std::array<std::uint64_t, io::Histogram::kBoundsMax + 1> counts_{};
};

struct HistorySample {
  base::Instant ended;
  base::Duration length{};
  // Measured since the previous sample. Latencies are in microseconds.
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::optional<std::int64_t> request_p50;
  std::optional<std::int64_t> request_p99;
  std::optional<std::int64_t> sync_p50;
  std::optional<std::int64_t> sync_p99;
  std::uint64_t leader_changes = 0;
  // Measured at the end of the interval.
  std::uint64_t store_bytes = 0;
  std::uint64_t memory_bytes = 0;
  std::int64_t watchers = 0;
  std::int64_t slow_watchers = 0;
};

class History final {
 public:
  static constexpr std::size_t kSamplesMax = 360;
  static constexpr base::Duration kInterval = std::chrono::seconds(10);
  static constexpr base::Duration kFirst = std::chrono::seconds(2);  // early, so that a new member has data to show

  // `server` must outlive this object, unless stop() is called first.
  History(ServiceContext& context, const rpc::Server& server);
  ~History() { stop(); }
  void stop();

  const std::deque<HistorySample>& samples() const { return samples_; }  // oldest first
  const node::ProcessStats& process() const { return process_; }         // as of the last sample

 private:
  struct Totals {
    std::uint64_t writes = 0;
    std::uint64_t reads = 0;
    std::uint64_t leader_changes = 0;
    Durations requests;
    Durations syncs;
  };
  void on_timer();
  void on_sampled(const node::ProcessStats& stats);
  void sample();
  Totals totals() const;

  ServiceContext& context_;
  const rpc::Server& server_;
  node::ProcessSample* pending_ = nullptr;  // the process sample in flight, if any
  node::ProcessStats process_;
  base::Instant last_;  // the time of the last sample
  Totals before_;       // the totals at that time
  std::deque<HistorySample> samples_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
