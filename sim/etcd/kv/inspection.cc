#include "sim/etcd/kv/inspection.h"

#include <string>

namespace sim::etcd::inline lockstep_internal {

Inspection::Inspection(io::sim::Node& node, const KvOracle& oracle, StoredRows::Removal removal, Findings& findings, MemberHost& host)
    : oracle_(oracle),
      removal_(removal),
      findings_(findings),
      host_(host),
      store_(node.world(), rows_, io::call_to<&Inspection::on_store_read>(this)) {}

void Inspection::on_store_read(base::Status status) {
  if (status) check_stored_rows();
  else findings_.safety(StoredRows::kName, "the files that the member left cannot be opened: " + status.error().detail);
  host_.on_ready();
}

void Inspection::check_stored_rows() {
  const base::LogIndex applied = store_.applied();
  if (!oracle_.position(applied)) {
    return findings_.safety(StoredRows::kName, "the store's applied index is " + base::to_text(applied) + ", which was never committed");
  }
  const std::string wrong = oracle_.fault_in(rows_, applied, removal_);
  if (!wrong.empty()) findings_.safety(StoredRows::kName, "at index " + base::to_text(applied) + " " + wrong);
}

}  // namespace sim::etcd
