#include "core/rpc/unread.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::uint64_t kTakenBytesMin = 16U << 10U;  // less than this does not count as progress

}  // namespace

void UnreadOutputs::note(UnreadOutput& output, std::uint64_t written_bytes) {
  if (output.is_linked() && written_bytes < output.written_bytes_ + kTakenBytesMin) return;
  put_last(output, written_bytes);
  if (!timer_.is_armed()) clock_.arm(timer_, output.since_ + timeout_);
}

void UnreadOutputs::put_last(UnreadOutput& output, std::uint64_t written_bytes) {
  output.unlink();
  output.written_bytes_ = written_bytes;
  output.since_ = clock_.now();
  outputs_.push_back(output);
}

// One timer serves all outputs.
void UnreadOutputs::on_timer() {
  const base::Instant now = clock_.now();
  for (std::size_t count = 0; !outputs_.is_empty(); ++count) {
    UnreadOutput& output = outputs_.front();
    const base::Instant due = output.since_ + timeout_;
    if (now < due || count == checks_per_turn_) return clock_.arm(timer_, due);
    if (!output.is_in_the_way()) {
      put_last(output, output.written_bytes_);  // restart its timeout
      continue;
    }
    output.unlink();
    output.on_unread();
    if (!outputs_.is_empty()) clock_.arm(timer_, now);  // close one per turn, since that may free enough
    return;
  }
}

}  // namespace rpc
