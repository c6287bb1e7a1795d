// io/recording/workers.h: queues of jobs. Each job runs again, at its place among everything else.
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

  // While playing: of the oldest job. False: there is none.
  bool run(std::uint64_t queue);
  bool finish(std::uint64_t queue);

 private:
  class Queue;
  Context& context_;
  Loop& loop_;
  std::map<std::uint64_t, Queue*> queues_;
};

}  // namespace io::recording
