// core/node/debug/profile_endpoint.h: CPU profiles at /debug/pprof/, enabled by --enable-pprof or --log-level debug.
//
//   go tool pprof http://127.0.0.1:2379/debug/pprof/profile?seconds=10
//   curl 'http://127.0.0.1:2379/debug/pprof/profile?seconds=10&debug=1' | flamegraph.pl >profile.svg
//
// The first form is etcd's, so the same tools work. Sampling costs the loop almost nothing, because a worker resolves the symbols
// afterwards.
#pragma once

#include "core/node/debug/process_tools.h"
#include "core/node/request/context.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"
#include "io/clock.h"

namespace node::inline lockstep_internal {

// idle -> noting -> finding names -> idle. A caller who goes away ends it early.
class ProfileEndpoint final : public rpc::HttpHandler, private rpc::CallCancelled {
 public:
  // Requires: the configuration has tools.
  explicit ProfileEndpoint(Context& context) : context_(context) {}
  void handle(rpc::HttpCall& call) override;

 private:
  class Naming;
  void begin(rpc::HttpCall& call);
  void on_timer();
  void on_cancelled() override;

  Context& context_;
  rpc::HttpCall* call_ = nullptr;  // who waits for the profile
  ProcessTools::ProfileForm form_ = ProcessTools::ProfileForm::pprof;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
