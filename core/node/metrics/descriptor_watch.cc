#include "core/node/metrics/descriptor_watch.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "core/node/metrics/process_sample.h"
#include "io/clock.h"

namespace node::inline lockstep_internal {

namespace {

constexpr base::Duration kDescriptorLookInterval = std::chrono::minutes(1);
constexpr base::Duration kDescriptorWarningInterval = std::chrono::minutes(10);  // as in etcd, while the shortage lasts

class DescriptorWatch final : public BackgroundTask {
 public:
  explicit DescriptorWatch(Context& context) : context_(context) {}
  ~DescriptorWatch() override { stop(); }

  void start() override {
    if (context_.config.process != nullptr) on_timer();
  }
  void stop() override {
    timer_.disarm();
    if (look_ != nullptr) std::exchange(look_, nullptr)->forget();
  }

 private:
  void on_timer() {
    auto look = std::make_unique<ProcessSample>(context_.config.process, io::call_to<&DescriptorWatch::on_sampled>(this));
    look_ = look.get();
    context_.machine.off_loop().run(std::move(look));
  }

  void on_sampled(const ProcessStats& stats) {
    look_ = nullptr;
    const base::Instant now = context_.world.clock.now();
    context_.world.clock.arm(timer_, now + kDescriptorLookInterval);
    const bool is_short = stats.descriptors_max > 0 && stats.descriptors >= stats.descriptors_max / 5 * 4;
    if (!is_short) return warned_at_.reset();
    if (warned_at_ && now - *warned_at_ < kDescriptorWarningInterval) return;
    warned_at_ = now;
    const auto number = [](std::uint64_t count) { return static_cast<std::int64_t>(std::min<std::uint64_t>(count, INT64_MAX)); };
    context_.world.observer.log(io::Level::warn, "80% of file descriptors are used",
                                {{"used", number(stats.descriptors)}, {"limit", number(stats.descriptors_max)}});
  }

  Context& context_;
  ProcessSample* look_ = nullptr;           // the sample in progress
  std::optional<base::Instant> warned_at_;  // the last warning during this shortage
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace

std::unique_ptr<BackgroundTask> make_descriptor_watch(Context& context) { return std::make_unique<DescriptorWatch>(context); }

}  // namespace node
