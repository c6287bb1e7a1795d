// core/etcd/ui/load_endpoint.h: /ui/load: what clients ask this member for, what takes long, and who listens too slowly.
//
// Keys are there for who may read them: groups by the ranges of each user, the slowest requests and the watchers' clients for root alone. While
// authentication is off that is everybody, as it is for the keys themselves.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/etcd/tracing/request_observer.h"
#include "core/etcd/watch/watch_service.h"
#include "core/rpc/http.h"

namespace etcd {

class LoadEndpoint final : public rpc::HttpHandler {
 public:
  // All of them outlive it.
  LoadEndpoint(ServiceContext& context, RequestObserver& requests, const WatchService& watchers)
      : context_(context), requests_(requests), watchers_(watchers) {}
  void handle(rpc::HttpCall& call) override;

 private:
  ServiceContext& context_;
  RequestObserver& requests_;
  const WatchService& watchers_;
};

}  // namespace etcd
