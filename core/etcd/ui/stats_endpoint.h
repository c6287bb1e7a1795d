// core/etcd/ui/stats_endpoint.h: /ui/figures: the last hour of this member in JSON, and what its page needs to say whether all is well.
//
// Nothing that /metrics does not tell, so it is there wherever that is.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/etcd/ui/history.h"
#include "core/rpc/http.h"

namespace etcd {

class StatsEndpoint final : public rpc::HttpHandler {
 public:
  // Both outlive it.
  StatsEndpoint(const ServiceContext& context, const History& history) : context_(context), history_(history) {}
  void handle(rpc::HttpCall& call) override;

 private:
  const ServiceContext& context_;
  const History& history_;
};

}  // namespace etcd
