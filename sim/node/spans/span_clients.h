// sim/node/spans/span_clients.h: a client that collects the spans of all members, and sends its own calls with a trace context.
//
//   collect 50000              members export to this client, and sample 50000 per million of the calls without a trace context
//   traced recorded put k1 9   a call of the application with a trace context; also `unrecorded` and `malformed`
//
// During the faults the collector rejects some exports and ignores others. In the recovery phase the client repeats a call until its span
// arrives.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/config.h"
#include "io/sim/decisions.h"
#include "sim/node/client/client_kind.h"
#include "sim/node/spans/span_oracle.h"

namespace sim::inline lockstep_internal {

struct TracedRequest {
  std::string path;
  std::string bytes = {};
  std::string key = {};  // that its span must have
  // Optional. Receives the response, or else the error.
  std::function<void(const rpc::Status& status, std::string_view response)> on_end = {};
};
// Called each time the client sends the request of a line.
using SendTraced = std::function<TracedRequest(OperationName name)>;

// What tracing means to an application.
struct TracedApplication {
  std::vector<TracedOperation> operations;
  std::function<base::Result<SendTraced>(std::string_view call)> parse;  // the end of a `traced` line
};

struct TracedLine {
  base::Duration at{};
  Parent parent = Parent::recorded;
  SendTraced send;
};

class SpanClients final : public ClientKind {
 public:
  // All references must outlive this object.
  SpanClients(const Plan& plan, TracedApplication application, Findings& findings)
      : plan_(plan), parse_(std::move(application.parse)), oracle_(std::move(application.operations), findings), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return collector_ == client || lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

  // The tracing settings for the member on that machine. Tracing is off in a run without a collector.
  node::TracingConfig tracing_of(std::uint32_t machine) const;

 private:
  class Collector;
  class Client;

  const Plan& plan_;
  const std::function<base::Result<SendTraced>(std::string_view call)> parse_;
  SpanOracle oracle_;
  ClientLines<TracedLine> lines_;
  std::optional<std::uint32_t> collector_;
  std::uint32_t samples_per_million_ = 0;
};

// Appends such a client in a fifth of the seeds. It sends `calls` during the faults, and `last_call` after them.
void draw_spans(io::sim::Decisions& decisions, std::span<const std::string_view> calls, std::string_view last_call, Plan& plan);

}  // namespace sim
