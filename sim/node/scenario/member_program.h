// sim/node/scenario/member_program.h: the process of a simulated member, whatever it replicates.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/node/server/server.h"
#include "io/sim/node.h"
#include "sim/node/members/member_world.h"
#include "sim/node/members/roster.h"
#include "sim/node/scenario/member_setup.h"
#include "sim/node/scenario/named_clients.h"
#include "sim/node/scenario/recorded_process.h"
#include "sim/node/scenario/renewals.h"
#include "sim/node/scenario/upgrades.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

// What the processes of a run share.
struct MemberContext {
  const Plan& plan;
  Findings& findings;
  Roster& roster;
  Upgrades& upgrades;
  Renewals& renewals;
  RecordingCounts recorded = {};
};

class MemberProgram final : public io::sim::Program, private node::ServerListener, private io::Completion {
 public:
  MemberProgram(io::sim::Node& node, std::uint32_t machine, std::unique_ptr<MemberSetup> setup, MemberContext& context, MemberHost& host);
  ~MemberProgram() override;

  void stop() { world_.loop.on_next_turn(hook_); }
  std::string metrics() const { return server_.metrics(); }
  void check_invariants() const override { server_.check_invariants(); }

 private:
  void on_end_of_turn();
  void complete(base::Status /*status*/) override { host_.on_ended(); }
  void on_identified(base::MemberId member) override { context_.roster.on_identified(machine_, id_ = member); }
  void on_ready() override;
  void on_removed(const base::Error&) override { host_.on_removed(); }
  void on_failed(const base::Error& error) override;
  void on_restart_needed() override { host_.on_restart_needed(); }
  void on_timer();  // its flight recording would be nearly full
  bool can_restart() const override;
  void on_restart_asked() override { context_.renewals.on_asked(id_); }
  void on_restart_permitted() override;
  void on_repair_step(node::RepairStep step) override;
  const io::World& server_world() const { return tape_ != nullptr ? tape_->world() : member_world_.world(); }

  io::sim::Node& node_;
  const io::World& world_;
  const std::uint32_t machine_;
  base::MemberId id_;
  MemberContext& context_;
  MemberHost& host_;
  const std::unique_ptr<MemberSetup> setup_;
  const std::unique_ptr<NamedClients> named_clients_;  // null: clients have no certificates
  MemberWorld member_world_;
  const std::unique_ptr<RecordedProcess> tape_;  // null: this process is not recorded
  node::Server server_;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace sim
