// sim/etcd/kv/inspection.h: opens the files of a stopped member, and passes their rows to the store oracle.
#pragma once

#include "io/sim/node.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/kv/store_oracle.h"
#include "sim/oracles/left_store.h"
#include "sim/system_under_test.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

// Reports ready to the host once the oracle has checked the rows.
class Inspection final : public io::sim::Program {
 public:
  // `removal`: whether compacted rows must already be removed.
  Inspection(io::sim::Node& node, const KvOracle& oracle, StoredRows::Removal removal, Findings& findings, MemberHost& host);

 private:
  void on_store_read(base::Status status);
  void check_stored_rows();

  const KvOracle& oracle_;
  const StoredRows::Removal removal_;
  Findings& findings_;
  MemberHost& host_;
  StoredRows rows_;
  LeftStore store_;
};

}  // namespace sim::etcd
