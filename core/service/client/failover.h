// core/service/client/failover.h: chooses the member for a client's next attempt, and how long to pause before it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/rpc/client.h"
#include "core/rpc/status.h"
#include "core/service/client/member_channel.h"
#include "io/world.h"

namespace service::inline lockstep_internal {

inline constexpr base::Duration kRetryPause = std::chrono::milliseconds(20);

bool is_attempt_timeout(const rpc::Status& status);
// Whether another attempt may succeed. A handler may return any code, so only the text shows that the framework or core/rpc made the error.
// `is_marked` says that the error has a member's trailer (rpc::kErrorOriginName), so a text about a connection is a handler's. An unmarked
// UNAVAILABLE comes from the connection or from a proxy, whatever its text.
bool is_retryable(const rpc::Status& status, bool is_marked);

class Failover {
 public:
  // Requires: `members` is not empty. It tries them in this order.
  Failover(const io::World& world, std::vector<io::Address> members);
  // Every attempt goes to the member of `local`, which outlives this.
  Failover(const io::World& world, Connector& local);

  std::string member_text() const;
  // The connect timeout and the pause grow with each round in which all members fail.
  std::unique_ptr<MemberChannel> connect(rpc::ChannelOptions options, rpc::ChannelListener& listener) const;
  // Moves on to the next member, and returns the pause before the next attempt.
  base::Duration on_failure();
  void move_on() { member_ = (member_ + 1) % members_.size(); }
  void forget_failures() { failure_count_ = 0; }

 private:
  int round() const;

  const io::World world_;
  const std::vector<io::Address> members_;  // with `local_`, one empty address
  Connector* const local_ = nullptr;
  std::size_t member_ = 0;
  std::size_t failure_count_ = 0;
  std::uint64_t retry_count_ = 0;  // names the random draws
};

}  // namespace service
