#include "core/node/state/alarms.h"

#include <doctest/doctest.h>

#include <string>

#include "core/api/lease.pb.h"
#include "core/etcd/testing/test_machine.h"

namespace etcd {
namespace {

using testing::MachineFixture;
using testing::put_of;
using testing::txn_of;

constexpr std::string_view kNoSpace = "8 etcdserver: mvcc: database space exceeded";
constexpr std::string_view kCorrupt = "15 etcdserver: corrupt cluster";

// `kind@member …`, as the answer lists them.
std::string change(MachineFixture& test, etcdserverpb::AlarmRequest::AlarmAction action, std::uint64_t member, int type) {
  etcdserverpb::AlarmRequest request;
  request.set_action(action);
  request.set_memberid(member);
  request.set_alarm(static_cast<etcdserverpb::AlarmType>(type));
  etcdserverpb::AlarmResponse response;
  REQUIRE(response.ParseFromString(test.apply(CommandKind::alarm, request)));
  std::string text;
  for (const etcdserverpb::AlarmMember& one : response.alarms()) text += std::to_string(one.alarm()) + "@" + std::to_string(one.memberid());
  return text;
}
std::string activate(MachineFixture& test, std::uint64_t member, int type) {
  return change(test, etcdserverpb::AlarmRequest::ACTIVATE, member, type);
}
std::string deactivate(MachineFixture& test, std::uint64_t member, int type) {
  return change(test, etcdserverpb::AlarmRequest::DEACTIVATE, member, type);
}

TEST_CASE("an alarm is active until exactly that one is deactivated") {  // behaviour reference §8.1
  MachineFixture test;
  CHECK_EQ(activate(test, 5, etcdserverpb::NONE), "");
  CHECK_EQ(activate(test, 5, etcdserverpb::NOSPACE), "1@5");
  const base::Hash128 before = test.last.state;
  CHECK_EQ(activate(test, 5, etcdserverpb::NOSPACE), "1@5");
  CHECK(test.last.state == before);
  CHECK_EQ(activate(test, 0, etcdserverpb::CORRUPT), "2@0");
  CHECK_EQ(deactivate(test, 0, etcdserverpb::NOSPACE), "");
  CHECK_EQ(deactivate(test, 5, etcdserverpb::CORRUPT), "");
  CHECK_EQ(test.machine().alarms().all().size(), 2);
  CHECK_EQ(deactivate(test, 5, etcdserverpb::NOSPACE), "1@5");
  CHECK_EQ(deactivate(test, 0, etcdserverpb::CORRUPT), "2@0");
  CHECK(test.machine().alarms().all().empty());
}

TEST_CASE("alarms survive a restart, and restarted members stay identical to the others") {
  MachineFixture restarted;
  MachineFixture other;
  for (MachineFixture* const test : {&restarted, &other}) {
    activate(*test, 5, etcdserverpb::NOSPACE);
    activate(*test, 6, etcdserverpb::NOSPACE);
    deactivate(*test, 6, etcdserverpb::NOSPACE);
  }
  restarted.let_time_pass();
  restarted.reopen();
  CHECK(restarted.machine().alarms().is_active(etcdserverpb::NOSPACE));
  for (MachineFixture* const test : {&restarted, &other}) activate(*test, 7, etcdserverpb::CORRUPT);
  CHECK(restarted.last.state == other.last.state);
}

TEST_CASE("what each alarm refuses when it is applied") {  // behaviour reference §8.1
  struct Case {
    std::string_view name;
    CommandKind kind;
    std::string message;
    bool is_growth;
  };
  etcdserverpb::DeleteRangeRequest erase;
  erase.set_key("a");
  etcdserverpb::CompactionRequest compact;
  compact.set_revision(1);
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(3);
  grant.set_ttl(60);
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(4);
  const Case cases[] = {
      {"put", CommandKind::put, put_of("a", "1").SerializeAsString(), true},
      {"delete", CommandKind::delete_range, erase.SerializeAsString(), false},
      {"compact", CommandKind::compact, compact.SerializeAsString(), false},
      {"grant", CommandKind::lease_grant, grant.SerializeAsString(), true},
      {"revoke", CommandKind::lease_revoke, revoke.SerializeAsString(), false},
      {"a put in the branch that is taken", CommandKind::txn, txn_of(": put a=1").SerializeAsString(), true},
      {"a put in the other branch", CommandKind::txn, txn_of(": get a : put a=1").SerializeAsString(), true},
      {"a put in a nested transaction", CommandKind::txn, txn_of(": [: put a=1]").SerializeAsString(), true},
      {"a transaction that deletes", CommandKind::txn, txn_of(": del a").SerializeAsString(), false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    MachineFixture test;
    const auto apply = [&] {
      std::string response;
      REQUIRE(test.apply_bytes(static_cast<char>(c.kind) + c.message, &response).has_value());
      return response.front() == 0 ? std::string("done") : std::to_string(response.front()) + " " + response.substr(1);
    };
    activate(test, 1, etcdserverpb::NOSPACE);
    if (c.is_growth) CHECK_EQ(apply(), kNoSpace);
    else CHECK_NE(apply(), kNoSpace);
    activate(test, 1, etcdserverpb::CORRUPT);
    CHECK_EQ(apply(), kCorrupt);
    deactivate(test, 1, etcdserverpb::CORRUPT);
    deactivate(test, 1, etcdserverpb::NOSPACE);
    CHECK_NE(apply(), kNoSpace);
  }
}

}  // namespace
}  // namespace etcd
