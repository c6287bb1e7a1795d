// sim/etcd/quota/etcd_space.h: how an etcd store grows, and how operators and auto-compaction free its space.
#pragma once

#include <cstdint>
#include <optional>

#include "core/etcd/config.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/node/quota/quota_operator.h"
#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

class EtcdSpace final : public StoreSpace {
 public:
  explicit EtcdSpace(KvOracle& answers) : answers_(answers) {}

  StoreGrowth growth_of(const base::Entry& entry) override;
  bool keeps_history() const override { return true; }
  void compact(Caller& caller, OperationName name, Caller::Then then) override;

  // Waits until members with auto-compaction have compacted. `revision` is the one when the faults ended.
  std::optional<SystemUnderTest::Waiting> uncompacted(const ::etcd::AutoCompaction& own, std::int64_t revision) const;

 private:
  KvOracle& answers_;
  std::int64_t revision_ = 1;  // the model's revision after the previous entry
};

}  // namespace sim::etcd
