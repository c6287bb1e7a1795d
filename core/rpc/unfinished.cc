#include "core/rpc/unfinished.h"

#include "core/base/assert.h"
#include "core/base/mark.h"

namespace rpc::inline lockstep_internal {

bool UnfinishedRequests::note(UnfinishedRequest& request, std::size_t bytes) {
  remove(request);
  request.bytes_ = bytes;
  request.last_part_ = clock_.now();
  bytes_ += bytes;
  memory_->take(io::MemoryUse::requests, bytes);
  requests_.push_back(request);
  if (!timer_.is_armed()) clock_.arm(timer_, request.last_part_ + timeout_ / kShortageDivisor);
  return bytes_ <= bytes_max() || bytes_ == request.bytes_;
}

void UnfinishedRequests::release_request(UnfinishedRequest& request) {
  ASSERT(request.bytes_ <= bytes_);
  bytes_ -= request.bytes_;
  memory_->give_back(io::MemoryUse::requests, request.bytes_);
  request.unlink();
}

// One timer serves all requests. It fires more often than the normal timeout needs, because a memory shortage can shorten the timeout.
void UnfinishedRequests::on_timer() {
  const base::Instant now = clock_.now();
  for (std::size_t count = 0; !requests_.is_empty(); ++count) {
    UnfinishedRequest& request = requests_.front();
    const base::Duration timeout = this->timeout();
    const base::Instant due = request.last_part_ + timeout;
    if (now >= due && count == overdue_per_turn_) observer_.reached(base::Mark::overdue_requests_put_off);
    if (now < due || count == overdue_per_turn_) return clock_.arm(timer_, std::min(due, now + timeout_ / kShortageDivisor));
    if (request.is_held_back()) {
      note(request, request.bytes_);  // restart its timeout
    } else {
      release_request(request);
      if (timeout < timeout_) memory_->note_given_way();
      request.on_overdue(timeout);
    }
  }
}

}  // namespace rpc
