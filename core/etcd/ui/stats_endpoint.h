// core/etcd/ui/stats_endpoint.h: /ui/figures returns the last hour of metrics and the inputs of the health summary as JSON.
//
// It reveals nothing beyond /metrics, so it is served on every listener that serves /metrics.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/etcd/ui/history.h"
#include "core/rpc/http.h"

namespace etcd::inline lockstep_internal {

class StatsEndpoint final : public rpc::HttpHandler {
 public:
  // Both arguments must outlive the endpoint.
  StatsEndpoint(const ServiceContext& context, const History& history) : context_(context), history_(history) {}
  void handle(rpc::HttpCall& call) override;

 private:
  const ServiceContext& context_;
  const History& history_;
};

}  // namespace etcd
