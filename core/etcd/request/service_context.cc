#include "core/etcd/request/service_context.h"

#include <algorithm>

namespace etcd::inline lockstep_internal {

std::uint64_t read_response_bytes_max(const ServerConfig& config) {
  if (config.memory_limit_bytes == 0) return rpc::kSendBytesMax;
  return std::min<std::uint64_t>(std::max(config.memory_limit_bytes / 4, config.tuning.limits.write_response_bytes), rpc::kSendBytesMax);
}

}  // namespace etcd
