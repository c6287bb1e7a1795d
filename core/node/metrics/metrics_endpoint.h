// core/node/metrics/metrics_endpoint.h: the Prometheus endpoint /metrics (behaviour reference §12). families.h lists its contents.
//
//   request -> sample the process, off the event loop -> render once for all waiting requests
//
// Sending the responses may take several turns. A request that arrives meanwhile waits for the next rendering.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/intrusive_list.h"
#include "core/node/metrics/process_sample.h"
#include "core/node/pool.h"
#include "core/node/request/context.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"
#include "io/loop.h"

namespace node::inline lockstep_internal {

class MetricsEndpoint final : public rpc::HttpHandler {
 public:
  // `server` is the client-facing server. It must stay alive while this endpoint serves requests.
  MetricsEndpoint(Context& context, const rpc::Server& server);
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

  void sample_process();
  void on_sampled(const ProcessStats& stats);
  void make(const ProcessStats* stats);
  void answer_some();
  void on_end_of_turn() { answer_some(); }

  Context& context_;
  const rpc::Server& server_;
  Pool<Reader> readers_;
  base::IntrusiveList<Reader> asking_;     // wait for the next rendering
  base::IntrusiveList<Reader> answering_;  // are being sent the current one
  std::string page_;
  ProcessSample* look_ = nullptr;  // the sample in progress
  std::uint64_t answered_ = 0;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
