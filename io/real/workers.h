// io/real/workers.h: one thread per queue, and one for each running external call.
//
// Whoever wants jobs to overlap opens several queues. Jobs submitted during a turn go over as one batch when the
// turn ends; each finished one is on its way back at once, however many wait behind it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/real/call_threads.h"
#include "io/real/guest.h"
#include "io/real/handoff.h"
#include "io/real/loop.h"
#include "io/workers.h"

namespace io::real::inline lockstep_internal {

class RealWorkQueue;

// Whether a function of Workers::call() is still running in this process, perhaps an abandoned one. The process must then end without
// running static destructors. The calls of guests do not count, because their owners wait for them.
bool has_running_calls();

class RealWorkers final : public io::Workers, private Source {
 public:
  // `guest` may be null, and otherwise outlives this.
  explicit RealWorkers(RealLoop& loop, const Guest* guest = nullptr);
  // Requires: every queue is gone.
  ~RealWorkers() override;
  std::unique_ptr<WorkQueue> open_queue(std::string_view owner) override;
  std::unique_ptr<ExternalCall> call(std::function<std::string()> function, ExternalCallListener& listener) override;

  // Waits for the jobs that are running and drops everything else: finished() is called no more, and later
  // submissions have no effect. What a simulated crash does to a member's jobs.
  void abandon();

 private:
  friend class RealWorkQueue;
  class Call;
  struct Finished {
    RealWorkQueue* queue = nullptr;  // null: an external call
    Job* job = nullptr;
    std::uint64_t call = 0;
    std::string result = {};
  };

  void on_ready(std::uint32_t events) override;

  RealLoop& loop_;
  const Guest* const guest_;
  SourceId id_;
  bool abandoned_ = false;
  std::vector<RealWorkQueue*> queues_;
  std::vector<Finished> arrived_;
  std::uint64_t call_count_ = 0;
  std::map<std::uint64_t, ExternalCallListener*> calls_;  // that were not abandoned, by their numbers
  // The threads of external calls may outlive this object.
  const std::shared_ptr<ToLoop<Finished>> finished_ = std::make_shared<ToLoop<Finished>>();
  CallThreads call_threads_;
  EndOfTurn calls_hook_{[this] { call_threads_.wake(); }};
};

}  // namespace io::real
