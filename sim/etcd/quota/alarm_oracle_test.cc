// Tests the alarm oracle, and the KV oracle's handling of alarms, with correct and incorrect histories.
#include "sim/node/quota/alarm_oracle.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "core/api/kv.pb.h"
#include "core/replica/command.h"
#include "sim/etcd/quota/etcd_space.h"

namespace sim::etcd {

namespace {

constexpr std::int64_t kQuotaOfTest = 500'000;
const rpc::Status kNoSpace = {rpc::StatusCode::resource_exhausted, "etcdserver: mvcc: database space exceeded"};

// A log that the test builds entry by entry.
struct AlarmFixture {
  void commit(::etcd::CommandKind kind, const google::protobuf::MessageLite& message) {
    const std::string record = replica::encode_command({1, "", 0}, ::etcd::encode_command(kind, message));
    last = last.next();
    const base::Entry entry{{base::Term(1), last}, base::EntryKind::command, std::make_shared<const std::string>(record)};
    log.on_committed(entry);
    oracle.on_committed(last, space.growth_of(entry));
  }
  void alarm(bool is_active, std::uint64_t member) {
    etcdserverpb::AlarmRequest request;
    request.set_action(is_active ? etcdserverpb::AlarmRequest::ACTIVATE : etcdserverpb::AlarmRequest::DEACTIVATE);
    request.set_alarm(etcdserverpb::NOSPACE);
    request.set_memberid(member);
    commit(::etcd::CommandKind::alarm, request);
  }
  Request put(const char* text) {
    Request request = log.send(0, ++number, *parse_operation(text));
    etcdserverpb::PutRequest put;
    REQUIRE(put.ParseFromString(request.wire.bytes));
    commit(::etcd::CommandKind::put, put);
    return request;
  }
  void fill() {
    for (int i = 0; i < 20; ++i) put("put q0 20000");
  }
  void acknowledge(const Request& request) {
    etcdserverpb::PutResponse put;
    put.mutable_header()->set_revision(log.model().revision());
    log.on_answer(request, put.SerializeAsString());
  }
  static etcdserverpb::AlarmResponse list(std::initializer_list<std::uint64_t> members) {
    etcdserverpb::AlarmResponse response;
    for (const std::uint64_t member : members) {
      etcdserverpb::AlarmMember& one = *response.add_alarms();
      one.set_alarm(etcdserverpb::NOSPACE);
      one.set_memberid(member);
    }
    return response;
  }
  std::string verdict() const { return findings.verdict().message; }

  base::LogIndex last;
  std::uint32_t number = 0;
  Findings findings;
  KvOracle log{findings, StaleReads::anything};
  EtcdSpace space{log};
  AlarmOracle oracle{log.alarms(), kQuotaOfTest, findings};
};

}  // namespace

TEST_CASE("while an alarm is active a put is rejected and has no effect") {
  AlarmFixture f;
  f.acknowledge(f.put("put a 10"));
  f.fill();
  f.alarm(true, 7);
  const std::int64_t revision = f.log.model().revision();
  const Request refused = f.put("put a 10");
  CHECK_EQ(f.log.model().revision(), revision);
  SUBCASE("its client receives the error") {
    f.log.on_error(refused, kNoSpace);
    f.alarm(false, 7);
    f.acknowledge(f.put("put a 10"));
    CHECK_EQ(f.verdict(), "");
    CHECK_EQ(f.oracle.counts().raised, 1);
    CHECK_EQ(f.oracle.counts().ended, 1);
  }
  SUBCASE("a later membership change is unaffected") {
    CHECK(f.log.newest_refusal().has_value());
    f.log.on_committed({{base::Term(1), f.last.next()}, base::EntryKind::configuration, std::make_shared<const std::string>()});
    CHECK_FALSE(f.log.newest_refusal().has_value());
  }
  SUBCASE("its client must not receive a success") {
    f.acknowledge(refused);
    CHECK_NE(f.verdict().find("an active alarm forbade it"), std::string::npos);
  }
}

TEST_CASE("every alarm needs a cause") {
  AlarmFixture f;
  f.put("put a 10");
  SUBCASE("a member with hardly anything in its store raises none") {
    f.alarm(true, 7);
    CHECK_NE(f.verdict().find("no store can have reached its quota"), std::string::npos);
  }
  SUBCASE("unless an operator wants it") {
    f.oracle.on_raise({etcdserverpb::NOSPACE, 7});
    f.alarm(true, 7);
    CHECK_EQ(f.verdict(), "");
  }
}

TEST_CASE("an alarm list must match some state since its request") {
  AlarmFixture f;
  f.fill();
  f.alarm(true, 7);
  const base::LogIndex asked = f.oracle.committed();
  f.alarm(true, 8);
  f.oracle.on_listed(AlarmFixture::list({7}), asked);
  f.oracle.on_listed(AlarmFixture::list({7, 8}), asked);
  CHECK_EQ(f.verdict(), "");
  SUBCASE("an outdated list") { f.oracle.on_listed(AlarmFixture::list({}), asked); }
  SUBCASE("a list that was never true") { f.oracle.on_listed(AlarmFixture::list({8}), asked); }
  SUBCASE("disarming an alarm that is not active") {
    f.alarm(false, 7);
    const base::LogIndex late = f.oracle.committed();
    f.alarm(false, 7);
    f.oracle.on_ended({etcdserverpb::NOSPACE, 7}, AlarmFixture::list({}), late);
    CHECK_EQ(f.verdict(), "");
    f.oracle.on_ended({etcdserverpb::NOSPACE, 7}, AlarmFixture::list({7}), late);
  }
  SUBCASE("a disarmed alarm that is still active") { f.oracle.on_ended({etcdserverpb::NOSPACE, 7}, AlarmFixture::list({7}), asked); }
  CHECK_NE(f.verdict(), "");
}

}  // namespace sim::etcd
