#include "sim/oracles/left_log.h"

#include <utility>

namespace sim::inline lockstep_internal {

namespace {

constexpr std::uint64_t kSegmentBytes = 64U << 10U;

}  // namespace

LeftLog::LeftLog(const io::World& world, OnLogRead on_read)
    : world_(world), on_read_(on_read), queue_(world.workers.open_queue("inspection")) {
  queue_->submit(*this);
}

// Of whichever member. Recovery begins a segment, which nobody will write to: a small one is filled sooner.
void LeftLog::run() {
  wal::Options options;
  options.segment_bytes = kSegmentBytes;
  recovered_.emplace(wal::recover(world_.disk, world_.random, options, wal::State()));
}

void LeftLog::finished() {
  if (*recovered_) return on_read_(std::move((*recovered_)->state));
  on_read_(base::fail(recovered_->error()));
}

}  // namespace sim
