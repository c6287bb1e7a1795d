// Tests the queue oracle with Lock and Election responses that match the log, and responses that do not.
#include "sim/etcd/lease/queue_oracle.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "core/api/lease.pb.h"
#include "core/replica/command.h"

namespace sim::etcd {

namespace {

using ::etcd::CommandKind;

// Two keys queue for `a`: first a/7 (revision 2), then a/8 (revision 3), whose value is `hello` from revision 4 on.
struct WaitingLine {
  WaitingLine() {
    for (const std::int64_t id : {7, 8}) {
      etcdserverpb::LeaseGrantRequest grant;
      grant.set_id(id);
      grant.set_ttl(60);
      commit(CommandKind::lease_grant, grant);
    }
    put("a/7", 7, "");
    put("a/8", 8, "");
    put("a/8", 8, "hello");
    question.floor = log.model().revision();
  }
  void commit(CommandKind kind, const google::protobuf::MessageLite& message) {
    const std::string record = replica::encode_command({1, "", 0}, ::etcd::encode_command(kind, message));
    log.on_committed({{base::Term(1), base::LogIndex(++last)}, base::EntryKind::command, std::make_shared<const std::string>(record)});
    oracle.on_committed(std::chrono::seconds(log.model().revision()));
  }
  void put(const std::string& key, std::int64_t lease, const std::string& value) {
    log.expect_value(value);
    etcdserverpb::TxnRequest txn;
    etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(key);
    put.set_lease(lease);
    put.set_value(value);
    commit(CommandKind::txn, txn);
  }
  void leave(const std::string& key) {
    etcdserverpb::DeleteRangeRequest erase;
    erase.set_key(key);
    commit(CommandKind::delete_range, erase);
  }
  std::string found() const { return findings.verdict().message; }
  template <typename Response>
  Response at(std::int64_t revision) const {
    Response response;
    response.mutable_header()->set_revision(revision);
    return response;
  }

  Findings findings;
  KvOracle log{findings, StaleReads::anything};
  QueueOracle oracle{log, findings};
  QueueOracle::Question question{{3, 1}, 0};
  std::uint64_t last = 0;
};

v3electionpb::LeaderKey leader_key(const std::string& key, std::int64_t created, std::int64_t lease) {
  v3electionpb::LeaderKey leader;
  leader.set_name("a");
  leader.set_key(key);
  leader.set_rev(created);
  leader.set_lease(lease);
  return leader;
}

v3electionpb::ProclaimRequest proclamation_of(const std::string& value) {
  v3electionpb::ProclaimRequest request;
  *request.mutable_leader() = leader_key("a/8", 3, 8);
  request.set_value(value);
  return request;
}

}  // namespace

TEST_CASE("only the first key in the queue holds the lock") {
  WaitingLine line;
  auto locked = line.at<v3lockpb::LockResponse>(4);
  locked.set_key("a/7");
  line.oracle.on_locked(line.question, "a", 7, locked);
  CHECK_EQ(line.found(), "");
  locked.set_key("a/8");
  line.oracle.on_locked(line.question, "a", 8, locked);
  CHECK_NE(line.found().find("the first key in the queue is"), std::string::npos);
}

TEST_CASE("a response must name neither an outdated nor a future revision") {
  for (const std::int64_t revision : {3, 5}) {
    CAPTURE(revision);
    WaitingLine line;
    auto locked = line.at<v3lockpb::LockResponse>(revision);
    locked.set_key("a/7");
    line.oracle.on_locked(line.question, "a", 7, locked);
    CHECK_NE(line.found().find("the newest is 4"), std::string::npos);
  }
}

TEST_CASE("after Unlock the client's key is gone") {
  WaitingLine line;
  line.leave("a/7");
  line.oracle.on_unlocked(line.question, "a/7", line.at<v3lockpb::UnlockResponse>(5));
  CHECK_EQ(line.found(), "");
  line.oracle.on_unlocked(line.question, "a/8", line.at<v3lockpb::UnlockResponse>(5));
  CHECK_NE(line.found().find("Unlock succeeded, but the key"), std::string::npos);
}

TEST_CASE("an elected client has no key ahead of it") {
  WaitingLine line;
  line.question.floor = 0;
  auto elected = line.at<v3electionpb::CampaignResponse>(3);
  *elected.mutable_leader() = leader_key("a/8", 3, 8);
  line.oracle.on_elected(line.question, "a", 8, elected);
  CHECK_NE(line.found().find("has been ahead of it in the queue since revision 2"), std::string::npos);

  WaitingLine later;
  later.question.floor = 0;
  later.leave("a/7");
  later.oracle.on_elected(later.question, "a", 8, elected);
  CHECK_EQ(later.found(), "");
  elected.mutable_leader()->set_rev(4);
  later.oracle.on_elected(later.question, "a", 8, elected);
  CHECK_NE(later.found().find("which is not its own"), std::string::npos);
}

TEST_CASE("the leader is the first key in the queue, with that key's value") {
  WaitingLine line;
  auto led = line.at<v3electionpb::LeaderResponse>(4);
  led.mutable_kv()->set_key("a/7");
  led.mutable_kv()->set_create_revision(2);
  led.mutable_kv()->set_mod_revision(2);
  led.mutable_kv()->set_lease(7);
  line.oracle.on_led(line.question, "a", led);
  CHECK_EQ(line.found(), "");
  led.mutable_kv()->set_value("I do");
  line.oracle.on_led(line.question, "a", led);
  CHECK_NE(line.found().find("leads with the value"), std::string::npos);
}

TEST_CASE("Proclaim and Resign take effect at the revision of their response") {
  WaitingLine line;
  line.oracle.on_proclaimed(line.question, proclamation_of("hello"), line.at<v3electionpb::ProclaimResponse>(4));
  CHECK_EQ(line.found(), "");
  line.oracle.on_resigned(line.question, leader_key("a/8", 3, 8), line.at<v3electionpb::ResignResponse>(4));
  CHECK_NE(line.found().find("Resign succeeded, but"), std::string::npos);

  WaitingLine other;
  other.oracle.on_proclaimed(other.question, proclamation_of("good bye"), other.at<v3electionpb::ProclaimResponse>(4));
  CHECK_NE(other.found().find("does not have that value"), std::string::npos);
}

TEST_CASE("the errors `no leader` and `not leader` must match the log") {
  WaitingLine line;
  line.oracle.on_no_leader(line.question, "b");
  line.oracle.on_not_leader(line.question, leader_key("a/8", 2, 8));
  CHECK_EQ(line.found(), "");
  line.oracle.on_not_leader(line.question, leader_key("a/7", 2, 7));
  CHECK_NE(line.found().find("existed throughout the request"), std::string::npos);

  WaitingLine other;
  other.oracle.on_no_leader(other.question, "a");
  CHECK_NE(other.found().find("had a leader throughout the request"), std::string::npos);
  CHECK_EQ(other.oracle.count(), 1);
}

TEST_CASE("an observer receives each leader once, in order") {
  struct Told {
    std::string key, value;
    std::int64_t created, changed;
  };
  struct Case {
    Told before, next;
    std::string finding;
  };
  const Told seven{"a/7", "", 2, 2};
  const Told eight{"a/8", "hello", 3, 4};
  for (const Case& c : {Case{seven, eight, ""}, Case{seven, seven, "twice"}, Case{eight, seven, "is older"},
                        Case{seven, {"a/8", "", 3, 3}, "never true"}}) {
    WaitingLine line;
    line.leave("a/7");
    const auto message = [&line](const Told& told) {
      auto response = line.at<v3electionpb::LeaderResponse>(5);
      response.mutable_kv()->set_key(told.key);
      response.mutable_kv()->set_value(told.value);
      response.mutable_kv()->set_create_revision(told.created);
      response.mutable_kv()->set_mod_revision(told.changed);
      return response;
    };
    line.oracle.on_led_next(line.question, "a", message(c.before), message(c.next));
    CHECK_EQ(line.found().empty(), c.finding.empty());
    CHECK_MESSAGE(line.found().find(c.finding) != std::string::npos, line.found());
  }
}

// The fixture commits revision N at N seconds.
TEST_CASE_FIXTURE(WaitingLine, "a waiter is due once no older key exists, even if its own key is gone") {
  question.floor = 1;
  CHECK_FALSE(oracle.place_of(question, "a", "a/9").is_queued);
  CHECK(oracle.place_of(question, "a", "a/7").first_since == std::chrono::seconds(2));
  CHECK_FALSE(oracle.place_of(question, "a", "a/7").has_waited);
  CHECK_FALSE(oracle.place_of(question, "a", "a/8").first_since);
  leave("a/8");
  CHECK_FALSE(oracle.place_of(question, "a", "a/8").first_since);
  leave("a/7");
  put("b", 7, "later");
  CHECK(oracle.place_of(question, "a", "a/8").first_since == std::chrono::seconds(6));
  CHECK(oracle.place_of(question, "a", "a/8").has_waited);
}

TEST_CASE_FIXTURE(WaitingLine, "an observer is due a response from the revision that changed the leader or its value") {
  question.floor = 1;
  mvccpb::KeyValue known;
  CHECK(oracle.news_since(question, "a", known) == std::chrono::seconds(2));
  known.set_key("a/7");
  known.set_mod_revision(2);
  CHECK_FALSE(oracle.news_since(question, "a", known));
  put("a/7", 7, "proclaimed");
  CHECK(oracle.news_since(question, "a", known) == std::chrono::seconds(5));
  leave("a/7");
  put("b", 7, "later");
  CHECK(oracle.news_since(question, "a", known) == std::chrono::seconds(6));
  leave("a/8");
  CHECK_FALSE(oracle.news_since(question, "a", known));
}

}  // namespace sim::etcd
