#include "core/service/client/error_origin.h"

#include <utility>

#include "core/service/client/failover.h"

namespace service::inline lockstep_internal {

void ErrorOrigin::on_metadata(std::string_view name, std::string_view /*value*/) {
  is_marked_ = is_marked_ || name == rpc::kErrorOriginName;
}

void ErrorOrigin::judge(const rpc::Status& status, MemberChannel& channel, base::Instant now, Then then) {
  constexpr std::string_view kUnknownService = "\x0a\x01?";  // a grpc.health.v1.HealthCheckRequest
  if (is_retryable(status, is_marked_)) return then(status, false);
  if (is_marked_ || status.code != rpc::StatusCode::unavailable) return then(status, true);

  doubtful_ = status;
  then_ = std::move(then);
  channel.unary("/grpc.health.v1.Health/Check", kUnknownService, {now + std::chrono::seconds(2), {}}, *this);
}

void ErrorOrigin::on_status(const rpc::Status& status) {
  const rpc::Status doubtful = std::move(doubtful_);
  std::exchange(then_, nullptr)(doubtful, status.code == rpc::StatusCode::not_found && !is_marked_);
}

}  // namespace service
