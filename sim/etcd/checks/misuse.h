// sim/etcd/checks/misuse.h: a client that sends what no stock client does, and holds each answer against misuse_table.h.
//
// While things go wrong a request may stay without an answer. In the calm it is sent to one member after the other until it has one.
//
//   misuse NAME      on a connection of its own
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/sim/decisions.h"
#include "sim/etcd/checks/misuse_table.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/plan/plan.h"
#include "sim/verdict.h"

namespace sim::etcd {

struct MisuseLine {
  std::uint32_t number = 0;
  base::Duration at{};
  const Misuse* misuse = nullptr;
};

class MisuseClients final : public ClientKind {
 public:
  static constexpr std::string_view kName = "refusals";
  MisuseClients(const Plan& plan, Findings& findings) : plan_(plan), findings_(findings), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<Tenant::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  class Client;
  const Plan& plan_;
  Findings& findings_;
  ClientLines<MisuseLine> lines_;
  std::string waits_for_;
  std::uint64_t answers_ = 0;
};

// A third of the seeds has one more client, which does this. Requires: users are drawn. Plans with users have none, for the gateway refuses
// whoever has a certificate.
void draw_misuse(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
