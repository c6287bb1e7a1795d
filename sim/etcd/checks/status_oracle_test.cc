// Tests the status oracle with responses that match the log, and responses that do not.
#include "sim/node/checks/status_oracle.h"

#include <doctest/doctest.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/replica/command.h"
#include "sim/etcd/kv/kv_oracle.h"

namespace sim::etcd {

namespace {

constexpr std::uint64_t kMember = 101;

// Three entries: an empty one, a put, and an alarm.
struct JudgedStatus {
  JudgedStatus() {
    roster.on_identified(0, base::MemberId(kMember));
    commit(2, nullptr);
    const Request request = log.send(0, 0, *parse_operation("put k0 5"));
    etcdserverpb::PutRequest put;
    REQUIRE(put.ParseFromString(request.wire.bytes));
    commit_command(3, ::etcd::encode_command(::etcd::CommandKind::put, put));
    etcdserverpb::AlarmRequest alarm;
    alarm.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
    alarm.set_memberid(kMember);
    alarm.set_alarm(etcdserverpb::NOSPACE);
    commit_command(3, ::etcd::encode_command(::etcd::CommandKind::alarm, alarm));
  }
  void commit(std::uint64_t term, const std::shared_ptr<const std::string>& bytes) {
    const base::Entry entry{
        {base::Term(term), base::LogIndex(++last)}, bytes == nullptr ? base::EntryKind::empty : base::EntryKind::command, bytes};
    log.on_committed(entry);
    oracle.on_committed(entry);
  }
  void commit_command(std::uint64_t term, const std::string& command) {
    commit(term, std::make_shared<const std::string>(replica::encode_command({1, "", 0}, command)));
  }
  std::string verdict_after(const etcdserverpb::StatusResponse& status) {
    oracle.on_status(0, status);
    return findings.verdict().message;
  }

  Findings findings;
  KvOracle log{findings, StaleReads::anything};
  Roster roster{1, 1};
  StatusOracle oracle{log.alarms(), [this](base::LogIndex index) { return log.position(index)->revision; }, roster, findings};
  std::uint64_t last = 0;
};

etcdserverpb::StatusResponse behind_the_put() {
  etcdserverpb::StatusResponse status;
  status.mutable_header()->set_member_id(kMember);
  status.mutable_header()->set_revision(2);
  status.set_leader(kMember);
  status.set_raftindex(3);
  status.set_raftappliedindex(2);
  status.set_raftterm(3);
  return status;
}

}  // namespace

TEST_CASE("a status must describe the last applied entry") {
  JudgedStatus judged;
  etcdserverpb::StatusResponse status = behind_the_put();
  CHECK_EQ(judged.verdict_after(status), "");
  status.set_raftappliedindex(3);
  status.add_errors("memberID:101 alarm:NOSPACE");
  status.add_errors("a member cannot be reached");
  CHECK_EQ(judged.verdict_after(status), "");
  status.set_leader(0);
  status.add_errors("etcdserver: no leader");
  CHECK_EQ(judged.verdict_after(status), "");
}

TEST_CASE("a status that does not match the log is reported") {
  struct Case {
    std::string_view name;
    std::function<void(etcdserverpb::StatusResponse& status)> change;
    std::string_view fault;
  };
  const Case cases[] = {
      {"another member", [](auto& status) { status.mutable_header()->set_member_id(5); }, "the header names member ID"},
      {"applied before it was committed", [](auto& status) { status.set_raftindex(1); }, "only 1 entries are committed"},
      {"never committed", [](auto& status) { status.set_raftindex(9); }, "the committed index is 9 instead of 3"},
      {"another term", [](auto& status) { status.set_raftterm(2); }, "the term is 2 instead of 3"},
      {"an old revision", [](auto& status) { status.mutable_header()->set_revision(1); }, "the revision is 1 instead of 2"},
      {"an alarm that is not active yet", [](auto& status) { status.add_errors("memberID:101 alarm:NOSPACE"); }, "and the log has {}"},
      {"an omitted alarm", [](auto& status) { status.set_raftappliedindex(3); }, "its alarms are {}"},
      {"no leader, and no error for it", [](auto& status) { status.set_leader(0); }, "and no error reports a missing leader"},
      {"more in use than allocated", [](auto& status) { status.set_dbsizeinuse(5); }, "dbSizeInUse exceeds dbSize"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    JudgedStatus judged;
    etcdserverpb::StatusResponse status = behind_the_put();
    c.change(status);
    const std::string said = judged.verdict_after(status);
    CAPTURE(said);
    CHECK_NE(said.find(c.fault), std::string::npos);
  }
}

}  // namespace sim::etcd
