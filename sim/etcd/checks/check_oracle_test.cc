#include "sim/etcd/checks/check_oracle.h"

#include <doctest/doctest.h>

#include <memory>

#include "core/api/membership.pb.h"
#include "core/etcd/errors.h"
#include "core/replica/command.h"

namespace sim::etcd {
namespace {

constexpr std::uint64_t kFirstId = 101;  // the ID of the member on machine 0

struct CheckedMachines final : Machines {
  bool is_idle(std::uint32_t) const override { return false; }
  bool has_intact_store(std::uint32_t machine) const override { return machine != rotten; }
  void start_anew(std::uint32_t) override {}
  void restart(std::uint32_t) override {}
  void retire(std::uint32_t) override {}
  void kill_client(std::uint32_t, base::Duration) override {}
  void pause_client(std::uint32_t, base::Duration) override {}
  std::uint32_t rotten = 1;
};

// Three members. A fault corrupts the store of the second after ten seconds.
struct CheckedRun {
  CheckedRun() {
    plan.members = 3;
    plan.sizes["store_scrub_bytes"] = 65'536;
    Action rot;
    rot.kind = ActionKind::bit_rot;
    rot.part = Part::store;
    rot.member = 1;
    rot.at = std::chrono::seconds(10);
    plan.actions.push_back(rot);
    corruption.use(machines);
    for (std::uint32_t machine = 0; machine < 3; ++machine) roster.on_identified(machine, base::MemberId(kFirstId + machine));
  }
  void commit(::etcd::CommandKind kind, const google::protobuf::MessageLite& message, base::Duration now = {}) {
    base::Entry entry;
    entry.id = {base::Term(1), oracle.committed().next()};
    entry.kind = base::EntryKind::command;
    entry.data = std::make_shared<const std::string>(replica::encode_command({}, ::etcd::encode_command(kind, message)));
    oracle.on_committed(entry);
    corruption.on_committed(entry, now);
  }
  void accuse(std::uint64_t member, base::Duration now) {
    etcdserverpb::AlarmRequest alarm;
    alarm.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
    alarm.set_alarm(etcdserverpb::CORRUPT);
    alarm.set_memberid(member);
    commit(::etcd::CommandKind::alarm, alarm, now);
  }
  void set_version(const std::string& version) {
    membershippb::ClusterVersionSetRequest request;
    request.set_ver(version);
    commit(::etcd::CommandKind::set_cluster_version, request);
  }
  void downgrade(bool enabled, const std::string& version) {
    membershippb::DowngradeInfoSetRequest request;
    request.set_enabled(enabled);
    request.set_ver(version);
    commit(::etcd::CommandKind::downgrade, request);
  }

  Plan plan;
  Roster roster{3, 3};
  Findings findings;
  CheckedMachines machines;
  CheckOracle oracle{findings};
  CorruptionOracle corruption{plan, roster, findings};
};

TEST_CASE("only a corrupt member may be reported as corrupt") {
  struct Case {
    std::string_view name;
    std::uint64_t member;
    base::Duration at;
    bool is_right;
  };
  constexpr Case cases[] = {
      {"the member whose disk was corrupted", kFirstId + 1, std::chrono::seconds(12), true},
      {"before the corruption", kFirstId + 1, std::chrono::seconds(9), false},
      {"much later", kFirstId + 1, std::chrono::seconds(40), false},
      {"another member", kFirstId, std::chrono::seconds(12), false},
      {"member ID 0", 0, std::chrono::seconds(12), false},
      {"an unknown member", 7, std::chrono::seconds(12), false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    CheckedRun run;
    run.accuse(c.member, c.at);
    CHECK_EQ(run.findings.is_clean(), c.is_right);
    run.corruption.at_end(std::chrono::seconds(60));
    CHECK_EQ(run.findings.is_clean(), c.is_right);
  }
}

TEST_CASE("bit rot must be detected, unless the data was overwritten") {
  CheckedRun unnoticed;
  unnoticed.corruption.at_end(std::chrono::seconds(60));
  CHECK_FALSE(unnoticed.findings.is_clean());
  for (const bool is_excused : {false, true}) {
    CheckedRun alarmed;
    alarmed.plan.sizes[std::string(kSelfRepairSize)] = 1;
    alarmed.accuse(kFirstId + 1, std::chrono::seconds(11));
    if (is_excused) alarmed.findings.excuse_progress();
    alarmed.corruption.at_end(std::chrono::seconds(60));
    CHECK_EQ(alarmed.findings.is_clean(), is_excused);
  }

  CheckedRun repaired;
  repaired.machines.rotten = 99;
  repaired.corruption.at_end(std::chrono::seconds(60));
  CHECK(repaired.findings.is_clean());
}

TEST_CASE("responses about downgrades must match the log") {
  CheckedRun run;
  const base::LogIndex begin = run.oracle.committed();
  run.set_version("3.7.0");
  etcdserverpb::DowngradeResponse seven;
  seven.set_version("3.7");
  run.oracle.on_answer({VersionVerb::validate, 6}, begin, seven);
  run.downgrade(true, "3.6.0");
  run.oracle.on_answer({VersionVerb::enable, 6}, begin, seven);
  const base::LogIndex enabled = run.oracle.committed();
  run.oracle.on_error({VersionVerb::enable, 6}, enabled, ::etcd::to_status(::etcd::ErrorId::downgrade_in_process));
  run.set_version("3.7.0");
  CHECK_EQ(*run.oracle.versions().newest().cluster, 7);
  run.set_version("3.6.0");
  CHECK_EQ(*run.oracle.versions().newest().cluster, 6);
  etcdserverpb::StatusResponse status;
  status.set_raftappliedindex(run.oracle.committed().value());
  status.mutable_downgradeinfo()->set_enabled(true);
  status.mutable_downgradeinfo()->set_targetversion("3.6.0");
  run.oracle.on_status(status);
  REQUIRE(run.findings.is_clean());
  SUBCASE("a validation during a downgrade") { run.oracle.on_answer({VersionVerb::validate, 6}, enabled, seven); }
  SUBCASE("a refusal without a reason") {
    run.oracle.on_error({VersionVerb::enable, 6}, enabled, ::etcd::to_status(::etcd::ErrorId::cluster_version_unavailable));
    CHECK(run.findings.is_clean());  // a lagging member may respond like this
    run.downgrade(false, "");
    run.oracle.on_error({VersionVerb::enable, 5}, run.oracle.committed(), ::etcd::to_status(::etcd::ErrorId::downgrade_in_process));
  }
  SUBCASE("a member that does not report the downgrade") {
    status.clear_downgradeinfo();
    run.oracle.on_status(status);
  }
  CHECK_FALSE(run.findings.is_clean());
}

}  // namespace
}  // namespace sim::etcd
