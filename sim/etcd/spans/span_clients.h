// sim/etcd/spans/span_clients.h: a client that collects the spans of all members, and makes calls of its own that name a trace.
//
//   collect 50000              members export to this client, and trace so many in a million of the calls that name no trace
//   traced recorded put k1 9   a call for keys (kv/operation.h); also `unrecorded` and `malformed`
//
// While things go wrong the collector refuses some exports, and leaves some unanswered. In the calm a call is repeated until its span has come.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/etcd/config.h"
#include "io/sim/decisions.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/spans/span_oracle.h"

namespace sim::etcd {

struct TracedLine {
  base::Duration at{};
  Parent parent = Parent::recorded;
  KvOperation operation;
};

class SpanClients final : public ClientKind {
 public:
  // All references outlive it.
  SpanClients(const Plan& plan, KvOracle& answers, Findings& findings)
      : plan_(plan), answers_(answers), oracle_(findings), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return collector_ == client || lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<Tenant::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

  // Of the member on that machine; off where nobody collects.
  ::etcd::TracingConfig tracing_of(std::uint32_t machine) const;

 private:
  class Collector;
  class Client;

  const Plan& plan_;
  KvOracle& answers_;
  SpanOracle oracle_;
  ClientLines<TracedLine> lines_;
  std::optional<std::uint32_t> collector_;
  std::uint32_t samples_per_million_ = 0;
};

// A fifth of the seeds has one more client, which does this.
void draw_spans(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
