// core/node/metrics/process_sample.h: a worker task that collects process statistics off the event loop.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "core/node/metrics/process_stats.h"
#include "core/node/state/off_loop.h"
#include "io/callback.h"

namespace node::inline lockstep_internal {

// Called on a separate turn.
using OnSampled = io::CallbackOf<void(const ProcessStats& stats)>;

class ProcessSample final : public WorkerTask {
 public:
  ProcessSample(std::shared_ptr<ProcessMonitor> watch, OnSampled on_sampled) : watch_(std::move(watch)), on_sampled_(on_sampled) {}

  void run() override { stats_ = watch_->read_stats(); }
  void finished() override {
    if (on_sampled_) (*on_sampled_)(stats_);
  }
  // Discards the result instead of passing it on.
  void forget() { on_sampled_.reset(); }

 private:
  const std::shared_ptr<ProcessMonitor> watch_;
  std::optional<OnSampled> on_sampled_;
  ProcessStats stats_;
};

}  // namespace node
