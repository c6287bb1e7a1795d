// core/etcd/ui/load_endpoint.h: /ui/load reports this member's busiest key prefixes, slowest requests and slow watchers.
//
// The response reveals only keys that the caller may read. A user sees the prefixes that its permissions cover. Only root sees the content
// of slow requests and the clients of slow watchers. With authentication disabled, every caller sees everything, as with the KV API.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/etcd/tracing/kv_request_observer.h"
#include "core/etcd/watch/watch_service.h"
#include "core/rpc/http.h"

namespace etcd::inline lockstep_internal {

class LoadEndpoint final : public rpc::HttpHandler {
 public:
  // All arguments must outlive the endpoint.
  LoadEndpoint(ServiceContext& context, KvRequestObserver& requests, const WatchService& watchers)
      : context_(context), requests_(requests), watchers_(watchers) {}
  void handle(rpc::HttpCall& call) override;

 private:
  ServiceContext& context_;
  KvRequestObserver& requests_;
  const WatchService& watchers_;
};

}  // namespace etcd
