// sim/etcd/checks/round.h: when the faults have ended every member serves, and not only one of them.
//
// Other clients go elsewhere when a member does not answer. This one asks each member that does not stay broken the same few questions, and
// goes on when it has answered: whoever knows a leader can also pass on what only that one decides.
//
//   round      at the end of the faults
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/clock.h"
#include "io/sim/decisions.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/lease/caller.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

// Where such a client stands.
struct RoundProgress {
  bool is_finished = false;
  std::string waits_for;  // while it is not
  std::uint64_t answers = 0;
};

class RoundClient final : private io::Timer {
 public:
  // `progress` outlives it.
  RoundClient(const io::World& world, ClientSetting setting, base::Duration faults_until, RoundProgress& progress);
  ~RoundClient() { world_.clock.disarm(*this); }
  void start() { world_.clock.arm(*this, base::Instant(faults_until_)); }

 private:
  void on_timer() override;
  void on_over(const rpc::Status& status);

  const io::World& world_;
  const ClientSetting setting_;
  const base::Duration faults_until_;
  RoundProgress& progress_;
  std::uint32_t server_ = 0;
  std::size_t question_ = 0;
  bool is_repeated_ = false;
  std::unique_ptr<Caller> caller_;  // of this server, once it was asked something
};

class RoundClients final : public ClientKind {
 public:
  explicit RoundClients(const Plan& plan) : plan_(plan) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return client == client_; }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<Tenant::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  std::optional<std::uint32_t> client_;
  RoundProgress progress_;
};

// Half of all seeds have one more client, which does this. Requires: the group does not change. Whose disk is spoilt may be right not to start,
// so plans that spoil one have no such client.
void draw_round(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
