// core/etcd/metrics/metrics_endpoint.h: /metrics, for Prometheus (behaviour reference §12); families.h has what stands there.
//
//   asked -> a look at the process, off the loop -> the page, for all who have asked by then
//
// All who wait get the same page, over as many turns as that takes. Who asks meanwhile gets the next one.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/intrusive_list.h"
#include "core/etcd/metrics/process_sample.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/service_context.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"
#include "io/loop.h"

namespace etcd {

class MetricsEndpoint final : public rpc::HttpHandler, private ProcessSampleListener, private io::EndOfTurn {
 public:
  // `server` is the one on which clients call; it outlives this but for its last moments.
  MetricsEndpoint(ServiceContext& context, const rpc::Server& server);
  ~MetricsEndpoint();
  void handle(rpc::HttpCall& call) override;

 private:
  class Reader final : public base::ListNode<Reader>, public rpc::CallCancelled {
   public:
    explicit Reader(Pool<Reader>& pool) : pool_(pool) {}
    void wait(rpc::HttpCall& call);
    void respond(const std::string& page);

   private:
    void on_cancelled() override { leave(); }
    void leave();

    Pool<Reader>& pool_;
    rpc::HttpCall* call_ = nullptr;  // null: idle
  };

  void look();
  void on_sampled(const ProcessStats& figures) override;
  void make(const ProcessStats* figures);
  void answer_some();
  void on_end_of_turn() override { answer_some(); }

  ServiceContext& context_;
  const rpc::Server& server_;
  Pool<Reader> readers_;
  base::IntrusiveList<Reader> asking_;     // for the next page
  base::IntrusiveList<Reader> answering_;  // with this one:
  std::string page_;
  ProcessSample* look_ = nullptr;  // under way
  std::uint64_t answered_ = 0;
};

}  // namespace etcd
