#include "core/etcd/cluster/version_page.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

std::string version_page(const std::string& cluster_version) {
  const std::optional<node::Version> cluster = node::parse_version(cluster_version);
  // The store has the form of this version as soon as every member can read it: from 3.6 on (etcd's storage version monitor).
  const bool is_storage_known = cluster && *cluster >= node::Version{3, 6, 0};
  nlohmann::ordered_json page;
  page["etcdserver"] = node::kEtcdVersion;
  page["etcdcluster"] = cluster ? cluster_version : "not_decided";
  page["storage"] = is_storage_known ? node::to_storage_version(cluster_version) : "unknown";
  return page.dump();
}

void VersionPage::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  rpc::HttpResponse response;
  response.content_type = "application/json";
  response.body = version_page(context_ != nullptr ? context_->machine.members().cluster_version() : std::string());
  call.respond(std::move(response));
}

}  // namespace etcd
