// sim/etcd/spans/span_clients.h: a client that collects the spans of all members, and sends its own calls with a trace context.
//
//   collect 50000              members export to this client, and sample 50000 per million of the calls without a trace context
//   traced recorded put k1 9   a KV call (kv/operation.h) with a trace context; also `unrecorded` and `malformed`
//
// During the faults the collector rejects some exports and ignores others. In the recovery phase the client repeats a call until its span
// arrives.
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
  // All references must outlive this object.
  SpanClients(const Plan& plan, KvOracle& answers, Findings& findings)
      : plan_(plan), answers_(answers), oracle_(findings), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return collector_ == client || lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<Tenant::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

  // The tracing settings for the member on that machine. Tracing is off in a run without a collector.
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

// Appends such a client in a fifth of the seeds.
void draw_spans(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
