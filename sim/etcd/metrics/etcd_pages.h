// sim/etcd/metrics/etcd_pages.h: checks etcd's part of a member's HTTP endpoints.
//
//   /metrics        the revisions match the log at the applied index, and the key count includes all keys at that index
//   /version        the cluster version is not newer than the members' version
//   /ui/…           all values are present and consistent, and a slow request is described correctly
#pragma once

#include <string>
#include <string_view>

#include "io/sim/decisions.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/node/metrics/application_pages.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

class EtcdPages final : public ApplicationPages {
 public:
  // With `is_old_cluster`, a member may find its cluster below its floor, and then serves only administrators.
  explicit EtcdPages(const KvOracle& log, bool is_old_cluster = false) : log_(log), is_old_cluster_(is_old_cluster) {}

  std::string fault_in_metrics(const MetricSamples& samples, base::LogIndex applied) const override;
  std::string_view missing_family(std::string_view text) const override;
  std::string fault_in_page(const EndpointResponse& answer) const override;
  bool listens_while_starting() const override { return is_old_cluster_; }

 private:
  const KvOracle& log_;
  const bool is_old_cluster_;
};

// Calls draw_metrics() with the node's endpoints and etcd's.
void draw_etcd_metrics(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
