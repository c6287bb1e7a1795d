// sim/etcd/checks/misuse.h: a client that sends requests that no standard client sends, and checks the responses against misuse_table.h.
//
// During the faults a request may get no response. In the recovery phase the client tries each member in turn until one responds.
//
//   misuse NAME      sends that request on a new connection
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/sim/decisions.h"
#include "sim/etcd/checks/misuse_table.h"
#include "sim/node/client/client_kind.h"
#include "sim/plan/plan.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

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
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  class Client;
  const Plan& plan_;
  Findings& findings_;
  ClientLines<MisuseLine> lines_;
  std::string waits_for_;
  std::uint64_t answers_ = 0;
};

// Appends such a client in a third of the seeds. Plans with users get none, because the gateway rejects clients that have a certificate.
// Requires: users are drawn.
void draw_misuse(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
