// core/etcd/ui/history.h: how this member has done in the last hour: a sample each ten seconds, for the pictures of its page.
//
// Each of these figures follows from the page of metrics as well. All of them come to 50 KB, whatever the load.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/time.h"
#include "core/etcd/metrics/process_sample.h"
#include "core/etcd/request/service_context.h"
#include "core/rpc/server.h"
#include "io/clock.h"
#include "io/histogram.h"

namespace etcd {

// Durations of any number of histograms with the same bounds.
class Durations {
 public:
  void add(const io::Histogram& histogram);
  // Those that came since `before`.
  Durations since(const Durations& before) const;
  // So many of a hundred took no longer, in microseconds; between two bounds in proportion. Nothing: there are none.
  std::optional<std::int64_t> within(std::uint64_t percent) const;

 private:
  io::Histogram::Bounds bounds_;
  std::array<std::uint64_t, io::Histogram::kBoundsMax + 1> counts_{};
};

struct HistorySample {
  base::Instant ended;
  base::Duration length{};
  // Since the one before.
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::optional<std::int64_t> half_of_requests;  // took no longer, in microseconds,
  std::optional<std::int64_t> most_requests;     // and 99 of a hundred
  std::optional<std::int64_t> half_of_syncs;
  std::optional<std::int64_t> most_syncs;
  std::uint64_t leader_changes = 0;
  // As it ended.
  std::uint64_t store_bytes = 0;
  std::uint64_t memory_bytes = 0;
  std::int64_t watchers = 0;
  std::int64_t slow_watchers = 0;
};

class History final : private io::Timer, private ProcessSampleListener {
 public:
  static constexpr std::size_t kSamplesMax = 360;
  static constexpr base::Duration kInterval = std::chrono::seconds(10);
  static constexpr base::Duration kFirst = std::chrono::seconds(2);  // whoever has just started a member looks at once

  // `server` outlives it, or stop() comes before its end.
  History(ServiceContext& context, const rpc::Server& server);
  ~History() { stop(); }
  void stop();

  const std::deque<HistorySample>& samples() const { return samples_; }  // the oldest first
  const ProcessStats& process() const { return process_; }               // at the last one

 private:
  struct Totals {
    std::uint64_t writes = 0;
    std::uint64_t reads = 0;
    std::uint64_t leader_changes = 0;
    Durations requests;
    Durations syncs;
  };
  void on_timer() override;
  void on_sampled(const ProcessStats& figures) override;
  void sample();
  Totals totals() const;

  ServiceContext& context_;
  const rpc::Server& server_;
  ProcessSample* look_ = nullptr;  // under way
  ProcessStats process_;
  base::Instant last_;  // when that was:
  Totals before_;
  std::deque<HistorySample> samples_;
};

}  // namespace etcd
