#include "sim/etcd/quota/etcd_space.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/format.h"

namespace sim::etcd::inline lockstep_internal {

StoreGrowth EtcdSpace::growth_of(const base::Entry& entry) {
  const Model& model = answers_.model();
  // A put with ignore_value writes the old value again, although its entry does not contain it.
  std::size_t value_bytes = 0;
  for (const std::string_view key : model.changed_keys()) {
    if (const ModelKeyValue* const kv = model.revision() > revision_ ? model.find(key, model.revision()) : nullptr)
      value_bytes += kv->value.size();
  }
  revision_ = model.revision();
  return {std::max(entry.bytes().size(), value_bytes), 1 + model.changed_keys().size()};
}

void EtcdSpace::compact(Caller& caller, OperationName name, Caller::Then then) {
  KvOperation operation;
  operation.kind = OperationKind::compact;
  operation.back = 0;
  operation.is_physical = true;
  const Request request = answers_.send(name.client, name.number, operation);
  caller.ask(request.wire.path, request.wire.bytes,
             [this, request, then = std::move(then)](const rpc::Status& status, std::string_view answer) {
               if (status.code == rpc::StatusCode::ok) answers_.on_answer(request, answer);
               else answers_.on_error(request, status);
               then(status, answer);
             });
}

std::optional<SystemUnderTest::Waiting> EtcdSpace::uncompacted(const ::etcd::AutoCompaction& own, std::int64_t revision) const {
  using Mode = ::etcd::AutoCompaction::Mode;
  if (own.mode == Mode::off) return std::nullopt;
  const std::int64_t due = own.mode == Mode::revision ? revision - own.revisions : revision;
  if (due < 1 || answers_.alarms().is_active(etcdserverpb::CORRUPT) || answers_.model().compacted() >= due) return std::nullopt;
  return SystemUnderTest::Waiting{
      base::format("auto-compaction should have reached revision {}, but has only reached {}", due, answers_.model().compacted())};
}

}  // namespace sim::etcd
