#include "apps/lockstepd/renamed_flags.h"

#include <algorithm>
#include <iterator>

#include "apps/lockstepd/program.h"
#include "core/base/assert.h"

namespace lockstepd {
namespace {

constexpr std::string_view kPrefix = "experimental-";

// These flags only lost the prefix.
constexpr std::string_view kKept[] = {
    "bootstrap-defrag-threshold-megabytes",
    "compact-hash-check-time",
    "compaction-batch-limit",
    "compaction-sleep-interval",
    "corrupt-check-time",
    "distributed-tracing-address",
    "distributed-tracing-instance-id",
    "distributed-tracing-sampling-rate",
    "distributed-tracing-service-name",
    "downgrade-check-time",
    "enable-distributed-tracing",
    "max-learners",
    "memory-mlock",
    "peer-skip-client-san-verification",
    "snapshot-catchup-entries",
    "warning-apply-duration",
    "warning-unary-request-duration",
    "watch-progress-notify-interval",
};

struct Gated {
  std::string_view name;
  std::string_view gate;
};
constexpr Gated kGated[] = {
    {"compact-hash-check-enabled", "CompactHashCheck"},
    {"enable-lease-checkpoint", "LeaseCheckpoint"},
    {"enable-lease-checkpoint-persist", "LeaseCheckpointPersist"},
    {"initial-corrupt-check", "InitialCorruptCheck"},
    {"stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag"},
    {"txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"},
};

}  // namespace

std::optional<Successor> find_successor(std::string_view earlier) {
  if (earlier == "experimental-backend-bbolt-freelist-type")
    return Successor{program().find_flag("backend-bbolt-freelist-type"), {}, "3.5"};
  if (earlier == "log-output") return Successor{program().find_flag("log-outputs"), {}, "3.4"};
  if (!earlier.starts_with(kPrefix)) return std::nullopt;
  earlier.remove_prefix(kPrefix.size());
  const auto* const gated = std::find_if(std::begin(kGated), std::end(kGated), [&](const Gated& one) { return one.name == earlier; });
  const bool is_gated = gated != std::end(kGated);
  if (!is_gated && std::find(std::begin(kKept), std::end(kKept), earlier) == std::end(kKept)) return std::nullopt;
  const Flag* const flag = program().find_flag(is_gated ? "feature-gates" : earlier);
  ASSERT(flag != nullptr);
  return Successor{flag, is_gated ? gated->gate : std::string_view()};
}

}  // namespace lockstepd
