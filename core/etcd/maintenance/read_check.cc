#include "core/etcd/maintenance/read_check.h"

#include "core/etcd/state/range_scan.h"

namespace etcd {

namespace {
std::string words_of(ErrorId error) { return std::string(wire_error(error).text); }
}  // namespace

std::string read_something(ServiceContext& context) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(std::string(1, '\0'));  // all keys from there on
  request.set_limit(1);
  request.set_keys_only(true);
  RangeScan scan;
  if (const Refusal refused = scan.begin(context.machine.store(), request, context.machine.store().current())) return words_of(*refused);
  std::string found;
  const base::Result<Refusal> refused = scan.run(context.machine.store(), request, ScanBudget{1, 1, 1}, found);
  if (!refused) {
    context.failure.on_read_failed(refused.error());
    return words_of(ErrorId::stopped);
  }
  return *refused ? words_of(**refused) : std::string();
}

}  // namespace etcd
