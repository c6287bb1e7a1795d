// core/etcd/cluster/version_page.h: GET /version, on both listeners (behaviour reference §10.2).
//
//   {"etcdserver":"3.7.1","etcdcluster":"3.7.0","storage":"3.7.0"}
#pragma once

#include <string>

#include "core/etcd/request/service_context.h"
#include "core/rpc/http.h"

namespace etcd::inline lockstep_internal {

// `cluster_version` is empty while the cluster has not decided on its version.
std::string version_page(const std::string& cluster_version);

class VersionPage final : public rpc::HttpHandler {
 public:
  // From now on there may be a cluster version.
  void begin(const ServiceContext& context) { context_ = &context; }
  void handle(rpc::HttpCall& call) override;

 private:
  const ServiceContext* context_ = nullptr;
};

}  // namespace etcd
