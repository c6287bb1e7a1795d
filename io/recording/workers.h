// io/recording/workers.h: records and replays job queues. A replay runs each job again, at its recorded position.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "io/recording/context.h"
#include "io/recording/loop.h"
#include "io/workers.h"

namespace io::recording {

class Workers final : public io::Workers {
 public:
  Workers(Context& context, Loop& loop) : context_(context), loop_(loop) {}
  std::unique_ptr<io::WorkQueue> open_queue(std::string_view owner) override;

  // For replay. These act on the oldest job, and return false if there is none.
  bool run(std::uint64_t queue);
  bool finish(std::uint64_t queue);

 private:
  class Queue;
  Context& context_;
  Loop& loop_;
  std::map<std::uint64_t, Queue*> queues_;
};

}  // namespace io::recording
