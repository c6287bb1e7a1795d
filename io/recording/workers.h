// io/recording/workers.h: records and replays job queues and external calls.
//
// A replay runs each job again, at its recorded position. It runs no external call, and takes their results from the recording.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "io/recording/context.h"
#include "io/recording/loop.h"
#include "io/workers.h"

namespace io::recording::inline lockstep_internal {

class Workers final : public io::Workers {
 public:
  Workers(Context& context, Loop& loop) : context_(context), loop_(loop) {}
  std::unique_ptr<io::WorkQueue> open_queue(std::string_view owner) override;
  std::unique_ptr<io::ExternalCall> call(std::function<std::string()> function, io::ExternalCallListener& listener) override;

  // A replay calls these functions. They act on the oldest job, and return false if there is none.
  bool run(std::uint64_t queue);
  // `queue` may also be an external call, which returns `result`.
  bool finish(std::uint64_t queue, std::string_view result);

 private:
  class Queue;
  class Call;
  Context& context_;
  Loop& loop_;
  std::map<std::uint64_t, Queue*> queues_;
  std::map<std::uint64_t, Call*> calls_;  // that have not returned
};

}  // namespace io::recording
