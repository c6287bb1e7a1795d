// sim/service/limits/bulk_run.h: what the runs of the scenario `limits` share: their members, and the verdict on a run that does not finish.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/service/server/application.h"
#include "core/service/state/machine.h"
#include "io/sim/node.h"
#include "sim/plan/plan.h"
#include "sim/service/limits/bulk_service.h"
#include "sim/service/model/workload.h"
#include "sim/system_under_test.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class BulkRun : public SystemUnderTest {
 public:
  // Both references outlive it.
  BulkRun(const Plan& plan, Findings& findings) : plan_(plan), findings_(findings) {}

  const Plan& plan() const { return plan_; }
  // The number `ordinal` of the run's random choices. It is below `limit`.
  std::uint64_t draw(std::uint64_t ordinal, std::uint64_t limit) const { return base::mix64(plan_.seed, ordinal) % limit; }
  void count(const std::string& name) { ++counts_[name]; }
  void fail(const std::string& message);
  // The run must get beyond this stage before its end. Empty: it has finished.
  void set_stage(std::string stage) { stage_ = std::move(stage); }
  // As of the newest entry that a member has applied.
  bool has_tasks() const { return has_tasks_; }
  // Restarts all members with the service's version 2.
  void upgrade();

  // SystemUnderTest
  void use(Machines& machines) final { machines_ = &machines; }
  std::unique_ptr<io::sim::Program> start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) final;
  std::unique_ptr<io::sim::Program> start_inspection(io::sim::Node& node, std::uint32_t member, MemberHost& host, Findings& findings) final;
  std::optional<Waiting> unanswered() const final { return stage_.empty() ? std::nullopt : std::optional(Waiting{stage_}); }
  base::Duration bulk_work_in(const io::Budget& turn) const final;
  bool reports_raft_events() const final { return false; }
  CommittedListener* committed_listener() final { return nullptr; }
  std::vector<std::string> store_files(base::StoreGeneration /*generation*/) const final { return {}; }
  std::string store_wal_file(base::StoreGeneration /*generation*/) const final { return {}; }
  Counts counts() const final { return counts_; }

 protected:
  bool is_upgraded() const { return is_upgraded_; }

 private:
  class Member;

  // Adapts the options of a starting member, and returns those of its service.
  virtual BulkOptions prepare(io::sim::Node& node, std::uint32_t member, ::service::Options& options) = 0;
  // Returns a program that runs in the process of a member from when that serves, or null.
  virtual std::unique_ptr<io::sim::Program> start_guest(const io::World& /*world*/, const ::service::Machine& /*machine*/) {
    return nullptr;
  }
  virtual void on_reached(std::uint32_t /*member*/, base::Mark /*mark*/) {}
  void on_applied(std::uint32_t member, const ::service::Machine& machine);

  const Plan& plan_;
  Findings& findings_;
  Machines* machines_ = nullptr;
  std::string stage_ = "the run has not begun";
  bool is_upgraded_ = false;
  bool has_tasks_ = false;
  std::map<base::LogIndex, std::pair<std::uint64_t, base::Hash128>> states_;  // the count of rows, and the hash
  Counts counts_;
};

// The three kinds of runs. The last two have one member.
std::unique_ptr<BulkRun> make_disk_run(const Plan& plan, Findings& findings);
std::unique_ptr<BulkRun> make_memory_run(const Plan& plan, Findings& findings);
std::unique_ptr<BulkRun> make_wake_run(const Plan& plan, Findings& findings);

}  // namespace sim::service
