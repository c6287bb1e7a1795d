// core/etcd/tracing/kv_request_observer.h: describes etcd's requests for the log and for traces, and samples the requested keys for /ui.
#pragma once

#include <string_view>

#include "core/etcd/tracing/busy_groups.h"
#include "core/etcd/tracing/request_text.h"
#include "core/node/tracing/request_observer.h"

namespace etcd::inline lockstep_internal {

class KvRequestObserver final : public node::RequestObserver {
 public:
  using node::RequestObserver::RequestObserver;

  unsigned interest(const rpc::CallContext& call) override {
    const unsigned of_node = node::RequestObserver::interest(call);
    return of_node | (groups_.draws() ? kOfApplication : 0U);
  }
  void on_ended(const rpc::EndedCall& call) override;
  const BusyGroups& groups() const { return groups_; }

 private:
  node::RequestSummary describe(std::string_view path, std::string_view bytes, std::size_t size, std::string_view answer) const override {
    return describe_request(path, bytes, size, answer);
  }
  bool describe_operation(std::string_view path, std::string_view bytes, lockstep::records::Span& span) const override;
  bool waits_for_others(std::string_view path) const override {
    return path == "/v3lockpb.Lock/Lock" || path == "/v3electionpb.Election/Campaign";
  }

  BusyGroups groups_;
};

}  // namespace etcd
