// core/node/maintenance/ready_endpoint.h: the Kubernetes probes /livez and /readyz on the client listener (behaviour reference §10.2).
//
//   /livez   the member can read its own store. If it cannot, a restart may help
//   /readyz  no CORRUPT alarm is active, serializable and linearizable reads work, and the member is not a learner
//
//   200 ok                                with ?verbose, preceded by one line per check
//   503 [-]linearizable_read failed: …    and the results of the other checks
//
// ?exclude=NAME skips a check, and /readyz/NAME runs only that check.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/pool.h"
#include "core/node/request/linearizable_read.h"
#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

class ReadyEndpoint final : public rpc::HttpHandler {
 public:
  enum class About : std::uint8_t { life, readiness };
  ReadyEndpoint(Context& context, About about) : context_(context), about_(about) {}
  // Registers the endpoint at its path and the paths below it.
  void add_to(rpc::Server& server);

 private:
  // Runs the checks of one request. Only the linearizable read takes more than one turn.
  class Run final : private ReadIndexWait, private rpc::CallCancelled {
   public:
    Run(Context& context, Pool<Run>& pool) : ReadIndexWait(context), pool_(pool) {}
    void start(rpc::HttpCall& call, std::vector<std::string_view> checks);

   private:
    void run_remaining_checks();
    void record_check_result(std::string_view fault);
    void on_read_allowed() override;
    void on_read_refused(ErrorId why) override;
    void on_cancelled() override;

    Pool<Run>& pool_;
    rpc::HttpCall* call_ = nullptr;  // null: idle
    std::vector<std::string_view> checks_;
    std::size_t next_ = 0;
    std::string lines_;
    bool has_failed_ = false;
  };

  void handle(rpc::HttpCall& call) override;

  Context& context_;
  const About about_;
  Pool<Run> runs_;
};

}  // namespace node
