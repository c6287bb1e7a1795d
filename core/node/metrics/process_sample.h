// core/node/metrics/process_sample.h: a worker task that collects process statistics off the event loop.
#pragma once

#include <memory>
#include <utility>

#include "core/node/metrics/process_stats.h"
#include "core/node/state/off_loop.h"

namespace node::inline lockstep_internal {

class ProcessSampleListener {
 public:
  // Called on a separate turn.
  virtual void on_sampled(const ProcessStats& stats) = 0;

 protected:
  ~ProcessSampleListener() = default;
};

class ProcessSample final : public WorkerTask {
 public:
  ProcessSample(std::shared_ptr<ProcessMonitor> watch, ProcessSampleListener& listener) : watch_(std::move(watch)), listener_(&listener) {}

  void run() override { stats_ = watch_->read_stats(); }
  void finished() override {
    if (listener_ != nullptr) listener_->on_sampled(stats_);
  }
  // Discards the result instead of notifying the listener.
  void forget() { listener_ = nullptr; }

 private:
  const std::shared_ptr<ProcessMonitor> watch_;
  ProcessSampleListener* listener_;
  ProcessStats stats_;
};

}  // namespace node
