// core/service/client/error_origin.h: finds out whether an error is the result of a call, or whether another member should be tried.
//
// Both a handler and a proxy may return UNAVAILABLE with any text. Members mark their errors (rpc::kErrorOriginName), but those of 0.4.0
// do not. So after an unmarked one the client provokes a harmless error on the same connection. If a member returns that one without the
// mark too, then the first error was its handler's.
#pragma once

#include <functional>
#include <string_view>

#include "core/service/client/member_channel.h"

namespace service::inline lockstep_internal {

class ErrorOrigin final : private rpc::ClientCall {
 public:
  using Then = std::function<void(const rpc::Status& status, bool is_result)>;

  // Call these for each attempt.
  void on_sent() { is_marked_ = false; }
  void on_metadata(std::string_view name, std::string_view value) override;
  // Calls `then` now or later, unless the channel is destroyed first. `then` may destroy it.
  void judge(const rpc::Status& status, MemberChannel& channel, base::Instant now, Then then);
  void cancel(MemberChannel& channel) { channel.cancel(*this); }

 private:
  void on_message(std::string_view /*message*/) override {}
  void on_status(const rpc::Status& status) override;

  bool is_marked_ = false;
  rpc::Status doubtful_;
  Then then_;
};

}  // namespace service
