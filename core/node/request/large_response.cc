#include "core/node/request/large_response.h"

#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/release.h"
#include "io/fresh_memory.h"
#include "io/slice.h"

namespace node::inline lockstep_internal {

void LargeResponse::begin(rpc::UnaryCall& call, std::string answer) {
  ASSERT(call_ == nullptr);
  ASSERT(is_ok(answer));
  call_ = &call;
  answer_ = std::move(answer);
  next_ = 1;
  // The log does not wait for clients, so unread responses would pile up. The simulator's smaller limits do not apply here.
  if (answer_.size() > Tuning().large_answer_bytes && !call.may_build(answer_.size(), *this)) {
    call.fail(to_status(ErrorId::response_dropped));
    return finish();
  }
  context_.world.observer.reached(base::Mark::answer_given_in_parts);
  call.on_cancel(*this);
  context_.loop.on_next_turn(hook_);
}

void LargeResponse::on_end_of_turn() {
  const io::Slice slice(context_.loop.budget());
  const auto part_bytes = static_cast<std::size_t>(context_.tuning.large_answer_part_bytes);
  do {
    parts_.push_back(answer_.substr(next_, part_bytes));
    next_ += parts_.back().size();
    io::pay_for_fresh_copy(context_.loop.budget(), parts_.back().size());
  } while (next_ < answer_.size() && !slice.is_over());
  if (next_ < answer_.size()) return context_.loop.on_next_turn(hook_);
  call_->respond(std::exchange(parts_, {}));
  finish();
}

void LargeResponse::finish() {
  hook_.cancel();
  call_ = nullptr;
  if (!answer_.empty()) context_.machine.off_loop().free(std::make_shared<std::string>(std::move(answer_)));
  base::release(answer_);
  context_.machine.off_loop().free(parts_);
  listener_.on_large_answer_over();
}

}  // namespace node
