// core/etcd/maintenance/auto_compaction.h: automatic compaction by the leader, for --auto-compaction-mode and --auto-compaction-retention
// (behaviour reference §8.4).
//   idle -> proposed -> idle, periodically
//
// Every member samples the current revision over time, so that a new leader can continue the schedule.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "core/etcd/request/service_context.h"
#include "core/node/request/background_task.h"
#include "core/node/request/reconciler.h"
#include "core/node/request/request_timeouts.h"
#include "core/replica/replica.h"
#include "io/clock.h"

namespace etcd::inline lockstep_internal {

class AutoCompactor final : public node::BackgroundTask {
 public:
  explicit AutoCompactor(ServiceContext& context);
  AutoCompactor(const AutoCompactor&) = delete;
  AutoCompactor& operator=(const AutoCompactor&) = delete;
  ~AutoCompactor() override;

  void start() override;
  void on_leader(base::MemberId leader) override;
  void stop() override;

 private:
  void on_timer();
  void on_ended(const node::Reconciler::Result& result);

  void sample_revision();
  // The revision to compact to, if a compaction is due.
  std::optional<std::int64_t> due() const;
  void compact(std::int64_t revision);
  void finish(std::string_view failure);  // empty on success
  void log(io::Level level, std::string_view what, std::string_view failure) const;

  ServiceContext& context_;
  const AutoCompaction settings_;
  const base::Duration interval_;  // between two samples
  const std::size_t samples_max_;  // periodic mode: the samples cover one period
  bool is_leading_ = false;
  std::deque<std::int64_t> samples_;  // the current revision at each interval, oldest first
  base::Instant last_success_;        // periodic mode: start of the last successful compaction, or of the member
  bool has_waited_period_ = false;    // periodic mode: the first compaction waits a whole period
  std::int64_t last_revision_ = 0;    // the last one that this member compacted to
  std::int64_t proposed_ = 0;         // the revision in flight, or 0
  base::Instant proposed_at_;
  node::Reconciler reconciler_{context_, [this](const node::Reconciler::Result& result) { on_ended(result); }};
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
