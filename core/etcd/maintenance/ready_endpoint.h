// core/etcd/maintenance/ready_endpoint.h: /livez and /readyz on the client listener, as Kubernetes asks them (behaviour reference §10.2).
//
//   /livez   does this member read its own store? Otherwise a restart may help
//   /readyz  can it serve: is no data corrupt, do reads work, also such that need a majority, and is it no learner?
//
//   200 ok                          with ?verbose a line for each check before that
//   503 [-]linearizable_read failed: …    and the other checks
//
// ?exclude=NAME leaves a check out, and /readyz/NAME asks for it alone.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/etcd/pool.h"
#include "core/etcd/request/linearizable_read.h"
#include "core/rpc/http.h"

namespace etcd {

class ReadyEndpoint final : public rpc::HttpHandler {
 public:
  enum class About : std::uint8_t { life, readiness };
  ReadyEndpoint(ServiceContext& context, About about) : context_(context), about_(about) {}
  // Makes it answer at its path, and below it.
  void add_to(rpc::Server& server);

 private:
  // Of one request. Only what needs a majority takes longer than a turn.
  class Run final : private ReadIndexWait, private rpc::CallCancelled {
   public:
    Run(ServiceContext& context, Pool<Run>& pool) : ReadIndexWait(context), pool_(pool) {}
    void start(rpc::HttpCall& call, std::vector<std::string_view> checks);

   private:
    void go_on();
    void note(std::string_view fault);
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

  ServiceContext& context_;
  const About about_;
  Pool<Run> runs_;
};

}  // namespace etcd
