// sim/node/scenario/node_run.h: the members of a run and their clients, whatever the members replicate.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/config.h"
#include "sim/node/client/client_kind.h"
#include "sim/node/members/roster.h"
#include "sim/node/scenario/member_program.h"
#include "sim/node/scenario/upgrades.h"
#include "sim/node/sizes/sizes.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

// Fills in the settings that all members of the plan share, except for its sizes.
void prepare_members(const Plan& plan, node::Config& config, node::Tuning& tuning);

// The invariant of an oracle in sim/node, for RunDescriber::promise(); empty for another oracle.
std::string_view node_promise(std::string_view oracle);

class NodeRun : public SystemUnderTest, protected CommittedListener {
 public:
  // Returns Code::invalid if no kind of client accepts the line. With an `owner`, which is one of the kinds, only that is offered the line.
  base::Status take(const Operation& line, const ClientKind* owner = nullptr);

  void use(Machines& machines) override;
  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) final;
  bool stop_member(io::sim::Program& program) final;
  std::unique_ptr<io::sim::Program> start_client(io::sim::Node& node, std::uint32_t client) final;
  MemberStats figures(const io::sim::Program& program) const final;

  CommittedListener* committed_listener() final { return this; }
  base::Duration election_timeout() const final;
  std::optional<RecoveryRules> recovery_rules() const override;
  std::optional<base::LogIndex> repairs_from() const final { return repairs_from_; }
  std::vector<std::string> store_files(base::StoreGeneration generation) const final;
  std::string store_wal_file(base::StoreGeneration generation) const final { return store_files(generation).front() + "-wal"; }

  void at_end(Findings& findings) override;
  // Only requests of the recovery phase must get a response. A shrunk plan may have none.
  std::optional<Waiting> unanswered() const override { return first_waiting(&ClientKind::unanswered); }
  std::optional<Waiting> unchanged() const override { return first_waiting(&ClientKind::unchanged); }
  std::map<std::string, std::uint64_t> counts() const override;
  void report_features(Findings& findings) const override;

 protected:
  // `config` holds the settings that all members share. `plan` and `findings` outlive the run.
  NodeRun(const Plan& plan, node::Config config, Levels levels, Findings& findings);

  // The kinds receive events, and are offered plan lines, in the order in which they are added. The last one also starts each client whose
  // lines were all removed.
  template <typename Kind, typename... Args>
  Kind& add_kind(Args&&... args) {
    kinds_.push_back(std::make_unique<Kind>(std::forward<Args>(args)...));
    return static_cast<Kind&>(*kinds_.back());
  }
  // Adds the kinds that change the membership, and that finalize an upgrade.
  void add_operators();

  // `config` is that of this member, and `level` is what its process supports (upgrades.h).
  virtual std::unique_ptr<MemberSetup> set_up(std::uint32_t member, const node::Config& config, std::uint32_t level) = 0;
  virtual std::unique_ptr<io::sim::Program> start_with(io::sim::Node& node, ClientSetting setting);
  // The application has a reason not to adopt its members' version yet.
  virtual bool may_postpone_upgrade() { return false; }
  // The application's model replays the entry, before any kind of client sees it.
  virtual void replay(const base::Entry& entry) = 0;

  // Returns the true time; members and clients have clocks of their own.
  base::Duration now() const { return node_->host().now().since_start(); }

  const Plan& plan_;
  Roster roster_;
  Upgrades upgrades_;

 private:
  void on_committed(const base::Entry& entry) final;
  void on_state(base::LogIndex index, const base::Hash128& state) final;
  std::optional<Waiting> first_waiting(std::optional<Waiting> (ClientKind::*waiting)() const) const;

  const node::Config shared_config_;
  Renewals renewals_;
  MemberContext context_;
  std::vector<std::unique_ptr<ClientKind>> kinds_;
  Machines* machines_ = nullptr;  // set by use()
  bool has_unfinished_requests_ = false;
  std::optional<base::LogIndex> repairs_from_;
  const io::sim::Node* node_ = nullptr;  // any node of the run; null until one has started
};

}  // namespace sim
