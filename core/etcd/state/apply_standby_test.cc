#include "core/etcd/state/apply_standby.h"

#include <doctest/doctest.h>
#include <google/protobuf/text_format.h>

#include "core/etcd/author.h"
#include "core/etcd/errors.h"
#include "core/etcd/testing/test_machine.h"

namespace etcd {
namespace {

standby::Row source_put(std::string_view key, std::int64_t main, std::int64_t sub = 0, std::int64_t lease = 0) {
  standby::Row row;
  row.set_main(main);
  row.set_sub(sub);
  row.set_record(mvcc::encode({key, 2, main, 1, "value", lease}));
  return row;
}

// A standby at revision 2, in session 1, whose next fence is 7.
struct StandbyFixture {
  StandbyFixture() {
    test.requester.auth_revision = kMemberRevision;
    REQUIRE(step("begins_session: true first_fence: 7"));
    REQUIRE(step("session: 1 publish: 2 transition {from: COPYING to: FOLLOWING fence: 7}", {source_put("a", 2)}));
  }
  // Returns whether the step was accepted.
  bool step(const std::string& text, const std::vector<standby::Row>& rows = {}) {
    standby::Step message;
    REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &message));
    message.mutable_rows()->Add(rows.begin(), rows.end());
    return test.apply(CommandKind::standby_step, message).empty();
  }
  standby::Phase control(standby::Phase phase, std::uint64_t fence) {
    standby::ControlRequest request;
    request.set_phase(phase);
    request.set_fence(fence);
    test.apply(CommandKind::standby_control, request);
    return state().phase();
  }
  const standby::State& state() { return test.machine().standby().state(); }
  bool has(std::string_view key) { return test.machine().store().find(key, test.machine().store().current()).has_value(); }

  testing::MachineFixture test{2};
};

}  // namespace

TEST_CASE_FIXTURE(StandbyFixture, "staged rows stay invisible until they are published, also after a restart") {
  REQUIRE(step("session: 1", {source_put("b", 3), source_put("c", 9, 4, 55)}));
  test.let_time_pass();
  test.reopen();
  CHECK_EQ(test.machine().revision(), 2);
  CHECK_FALSE(has("b"));
  REQUIRE(step("session: 1 publish: 9 compact: 8"));
  CHECK_EQ(test.machine().revision(), 9);
  CHECK(has("b"));
  REQUIRE(step("session: 1 leases {id: 55}"));
  CHECK_MESSAGE(test.machine().leases().find(LeaseId{55}) != nullptr, "a lease with keys stays");
}

TEST_CASE_FIXTURE(StandbyFixture, "a step that does not continue the standby's history has no effect") {
  const base::Hash128 before = test.machine().state_hash();
  standby::Row moved = source_put("b", 4);
  moved.set_main(3);
  CHECK_FALSE(step("session: 1", {moved}));
  CHECK_FALSE(step("session: 1", {source_put("b", 2, 1)}));
  CHECK_FALSE(step("session: 1", {source_put("b", 4), source_put("b", 3)}));
  CHECK_FALSE(step("session: 1", {source_put("b", 3, -1)}));
  moved.clear_record();
  CHECK_FALSE(step("session: 1", {moved}));
  CHECK_FALSE(step("session: 1", {source_put("b", INT64_MAX)}));
  CHECK_FALSE(step("session: 1 publish: 4", {source_put("b", 3)}));
  CHECK_FALSE(step("session: 1 leases {ttl: 5}"));
  CHECK_FALSE(step("session: 1 users: 'not records'"));
  CHECK_FALSE(step("session: 2", {source_put("b", 3)}));
  CHECK_FALSE(step("", {source_put("b", 3)}));
  CHECK(test.machine().state_hash() == before);
}

TEST_CASE_FIXTURE(StandbyFixture, "a standby refuses a write that reaches its log") {
  CHECK_EQ(test.apply(CommandKind::put, testing::put_of("b", "1")), "9 " + std::string(wire_error(ErrorId::standby).text));
  CHECK_FALSE(has("b"));
}

TEST_CASE_FIXTURE(StandbyFixture, "nothing from an aborted promotion affects the next one") {
  CHECK_EQ(control(standby::WAITING, 7), standby::FOLLOWING);
  CHECK_EQ(control(standby::FENCING, 7), standby::FENCING);
  CHECK_EQ(control(standby::FOLLOWING, 7), standby::FOLLOWING);
  CHECK_EQ(control(standby::FENCING, 7), standby::FOLLOWING);
  CHECK_EQ(control(standby::FENCING, 8), standby::FENCING);
  step("transition {from: FENCING to: FENCED fence: 7}");
  step("transition {from: FENCING to: PROMOTED fence: 8}");
  CHECK_EQ(control(standby::FOLLOWING, 7), standby::FENCING);
  step("transition {from: FENCING to: FENCED fence: 8}");
  CHECK_EQ(control(standby::WAITING, 8), standby::WAITING);
  SUBCASE("a change at the source aborts it") {
    step("session: 1 publish: 3", {source_put("b", 3)});
    step("transition {from: WAITING to: PROMOTED fence: 8}");
    CHECK_EQ(state().phase(), standby::FOLLOWING);
  }
  SUBCASE("a promotion is final") {
    step("transition {from: WAITING to: PROMOTED fence: 8}");
    CHECK_EQ(control(standby::FOLLOWING, 8), standby::PROMOTED);
    CHECK_FALSE(step("session: 1 publish: 3", {source_put("b", 3)}));
    CHECK_FALSE(step("begins_session: true first_fence: 7"));
    CHECK_EQ(test.put(testing::put_of("b", "1")).header().revision(), 3);
  }
}

}  // namespace etcd
