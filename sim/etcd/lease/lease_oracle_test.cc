// The oracle of leases, fed good and bad histories.
#include "sim/etcd/lease/lease_oracle.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/etcd/command.h"
#include "core/replica/command.h"

namespace sim::etcd {

namespace {

using namespace std::chrono_literals;
using ::etcd::CommandKind;

// A log, and answers, that the test writes by hand. Elections take a second, leases two at least, and nothing goes wrong after a hundred.
struct LeaseOracleFixture {
  LeaseOracleFixture() { begin_term(1, 0s); }

  void begin_term(std::uint64_t number, base::Duration now) {
    term = base::Term(number);
    commit({{term, last.next()}, base::EntryKind::empty, nullptr}, now);
  }
  void commit(CommandKind kind, const google::protobuf::MessageLite& message, base::Duration now) {
    const std::string record = replica::encode_command({1, "", 0}, ::etcd::encode_command(kind, message));
    commit({{term, last.next()}, base::EntryKind::command, std::make_shared<const std::string>(record)}, now);
  }
  void commit(const base::Entry& entry, base::Duration now) {
    last = entry.id.index;
    log.on_committed(entry);
    oracle.on_committed(entry, now);
  }

  void commit_grant(std::int64_t id, std::int64_t ttl, base::Duration now) {
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(id);
    grant.set_ttl(ttl);
    commit(CommandKind::lease_grant, grant, now);
  }
  void commit_end(std::int64_t id, base::Duration now) {
    etcdserverpb::LeaseRevokeRequest revoke;
    revoke.set_id(id);
    commit(CommandKind::lease_revoke, revoke, now);
  }
  void commit_checkpoint(std::int64_t id, std::int64_t remaining, base::Duration now) {
    etcdserverpb::LeaseCheckpointRequest checkpoint;
    checkpoint.add_checkpoints()->set_id(id);
    checkpoint.mutable_checkpoints(0)->set_remaining_ttl(remaining);
    commit(CommandKind::lease_checkpoint, checkpoint, now);
  }
  void commit_put(std::uint32_t number, const std::string& key, std::int64_t lease, base::Duration now) {
    const Request request = log.send(0, number, *parse_operation("put " + key + " 0 lease=" + std::to_string(lease)));
    etcdserverpb::PutRequest put;
    REQUIRE(put.ParseFromString(request.wire.bytes));
    commit(CommandKind::put, put, now);
    etcdserverpb::PutResponse response;
    response.mutable_header()->set_revision(log.model().revision());
    log.on_answer(request, response.SerializeAsString());
  }

  LeaseQuestion ask(LeaseAsked what, std::int64_t lease, base::Duration now) { return oracle.ask({3, 1}, what, lease, now); }
  void answer_grant(const LeaseQuestion& question, std::int64_t wanted, std::int64_t id, std::int64_t ttl) {
    etcdserverpb::LeaseGrantResponse response;
    response.set_id(id);
    response.set_ttl(ttl);
    oracle.on_granted(question, wanted, response);
  }
  // Lease 7 of five seconds, asked for and granted at one second.
  void grant() {
    const LeaseQuestion question = ask(LeaseAsked::grant, 7, 1s);
    commit_grant(7, 5, 1s);
    answer_grant(question, 5, 7, 5);
  }
  void answer_renewal(const LeaseQuestion& question, std::int64_t id, std::int64_t ttl, base::Duration now) {
    etcdserverpb::LeaseKeepAliveResponse response;
    response.set_id(id);
    response.set_ttl(ttl);
    oracle.on_renewed(question, response, now);
  }
  void renew(base::Duration now) { answer_renewal(ask(LeaseAsked::renew, 7, now), 7, 5, now); }
  void look(const LeaseQuestion& question, std::int64_t ttl, std::int64_t granted, const std::vector<std::string>& keys, base::Duration now) {
    etcdserverpb::LeaseTimeToLiveResponse response;
    response.set_id(7);
    response.set_ttl(ttl);
    response.set_grantedttl(granted);
    for (const std::string& key : keys) response.add_keys(key);
    oracle.on_sampled(question, true, response, now);
  }
  void list(const std::vector<std::int64_t>& ids, std::int64_t revision) {
    etcdserverpb::LeaseLeasesResponse response;
    response.mutable_header()->set_revision(revision);
    for (const std::int64_t id : ids) response.add_leases()->set_id(id);
    oracle.on_listed(ask(LeaseAsked::list, 0, 50s), response);
  }

  bool is_clean() const { return findings.is_clean(); }
  // What was broken, in its own word; empty: nothing.
  bool is_accused_of(LeaseGuarantee guarantee) const {
    return findings.verdict().message.find("violation of `" + std::string(name_of(guarantee)) + "`:") != std::string::npos;
  }

  Findings findings;
  KvOracle log{findings, StaleReads::anything};
  LeaseOracle oracle{log, {ClockErrors(), 1s, 2, 100s, 0s}, findings};
  base::Term term;
  base::LogIndex last;
};

}  // namespace

TEST_CASE("a lease that is granted, renewed and left alone passes") {
  LeaseOracleFixture f;
  f.grant();
  f.renew(4s);
  f.commit_end(7, 9s);
  f.answer_renewal(f.ask(LeaseAsked::renew, 7, 10s), 7, 0, 10s);
  f.oracle.at_end(200s);
  CHECK_MESSAGE(f.is_clean(), f.findings.verdict().message);
  CHECK_EQ(f.oracle.counts().ran_out, 1);
  CHECK_EQ(f.oracle.counts().lost, 1);
}

TEST_CASE("a lease is granted with the time that was asked for, or the least there is") {
  struct Case { const char* name; std::int64_t wanted, committed, id, ttl; LeaseGuarantee broken; };
  constexpr Case cases[] = {
      {"another id", 5, 5, 8, 5, LeaseGuarantee::granted},
      {"less time", 5, 4, 7, 4, LeaseGuarantee::granted},
      {"another time than the log says", 5, 4, 7, 5, LeaseGuarantee::answered},
      {"less than the least", 1, 1, 7, 1, LeaseGuarantee::granted},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LeaseOracleFixture f;
    const LeaseQuestion question = f.ask(LeaseAsked::grant, 7, 1s);
    f.commit_grant(7, c.committed, 1s);
    f.answer_grant(question, c.wanted, c.id, c.ttl);
    CHECK(f.is_accused_of(c.broken));
  }
  LeaseOracleFixture f;
  const LeaseQuestion question = f.ask(LeaseAsked::grant, 0, 1s);
  f.commit_grant(7, 2, 1s);
  f.answer_grant(question, 0, 7, 2);
  CHECK_MESSAGE(f.is_clean(), f.findings.verdict().message);
}

TEST_CASE("an id that clients choose is granted to one after the other") {
  LeaseOracleFixture f;
  const LeaseQuestion question = f.ask(LeaseAsked::grant, 7, 1s);
  f.commit_grant(7, 9, 1s);  // somebody else's
  f.ask(LeaseAsked::revoke, 7, 1s);
  f.commit_end(7, 2s);
  f.commit_grant(7, 5, 2s);
  f.answer_grant(question, 5, 7, 5);
  CHECK_MESSAGE(f.is_clean(), f.findings.verdict().message);
}

TEST_CASE("a lease does not run out before its time has passed since anybody was told that he has it") {
  LeaseOracleFixture f;
  f.grant();
  SUBCASE("as it was granted") { f.commit_end(7, 5'999ms); }
  SUBCASE("as it was renewed") {
    f.renew(4s);
    f.commit_end(7, 8'999ms);
  }
  SUBCASE("as somebody hears who asked before it ran out") {
    const LeaseQuestion question = f.ask(LeaseAsked::renew, 7, 4s);
    f.commit_end(7, 8'999ms);
    CHECK(f.is_clean());
    f.answer_renewal(question, 7, 5, 9s);
  }
  CHECK(f.is_accused_of(LeaseGuarantee::lasting));
}

TEST_CASE("a lease that a client wants to end may end at any time") {
  for (const bool is_answered : {true, false}) {
    CAPTURE(is_answered);
    LeaseOracleFixture f;
    f.grant();
    const LeaseQuestion question = f.ask(LeaseAsked::revoke, 7, 2s);
    f.commit_end(7, 2s);
    if (is_answered) f.oracle.on_revoked(question);
    CHECK_MESSAGE(f.is_clean(), f.findings.verdict().message);
    CHECK_EQ(f.oracle.counts().revoked, 1);
    // The next one of its id is another, unless the first request is still on its way.
    f.commit_grant(7, 5, 3s);
    f.renew(3s);
    f.commit_end(7, 6s);
    CHECK_EQ(f.is_clean(), !is_answered);
  }
}

TEST_CASE("who takes the id of a lease that is running out may lose it with that one, and not later") {
  for (const bool is_right : {true, false}) {
    CAPTURE(is_right);
    LeaseOracleFixture f;
    f.commit_grant(7, 5, 1s);
    const LeaseQuestion end = f.ask(LeaseAsked::revoke, 7, 6s);
    f.commit_end(7, 6s);
    f.oracle.on_revoked(end);
    const LeaseQuestion question = f.ask(LeaseAsked::grant, 7, 6s);
    f.commit_grant(7, 5, 6s);
    f.answer_grant(question, 5, 7, 5);
    f.commit_end(7, is_right ? 8s : 10s);
    CHECK_EQ(f.is_clean(), is_right);
  }
}

TEST_CASE("whoever begins to lead gives a lease all its time and an election timeout, or what was written down") {
  struct Case { const char* name; std::int64_t written_down; int ends_ms; bool is_right; };
  constexpr Case cases[] = {
      {"all its time", 0, 16'000, true},
      {"not all", 0, 15'999, false},
      {"what was written down", 3, 14'000, true},
      {"less than that", 3, 13'999, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LeaseOracleFixture f;
    f.grant();
    if (c.written_down > 0) f.commit_checkpoint(7, c.written_down, 3s);
    f.begin_term(2, 10s);
    f.commit_end(7, std::chrono::milliseconds(c.ends_ms));
    CHECK_EQ(f.is_clean(), c.is_right);
    CHECK_EQ(f.is_accused_of(LeaseGuarantee::handed_on), !c.is_right);
  }
}

TEST_CASE("when nothing goes wrong any more, a lease that nobody renews ends in time") {
  LeaseOracleFixture f;
  f.begin_term(2, 101s);
  const LeaseQuestion question = f.ask(LeaseAsked::grant, 7, 110s);
  f.commit_grant(7, 5, 110s);
  f.answer_grant(question, 5, 7, 5);
  SUBCASE("in time") {
    f.commit_end(7, 116s);
    f.oracle.at_end(150s);
    CHECK_MESSAGE(f.is_clean(), f.findings.verdict().message);
    return;
  }
  SUBCASE("in time, for somebody may have renewed it") {
    f.ask(LeaseAsked::renew, 7, 114s);
    f.commit_end(7, 130s);
    CHECK_MESSAGE(f.is_clean(), f.findings.verdict().message);
    return;
  }
  SUBCASE("late") { f.commit_end(7, 119s); }
  SUBCASE("never") { f.oracle.at_end(150s); }
  CHECK(f.is_accused_of(LeaseGuarantee::ending));
  CHECK_EQ(f.findings.verdict().kind, VerdictKind::liveness);
}

TEST_CASE("a lease of which little was left ends with that; what goes wrong puts it off until the calm, and no longer") {
  struct Case { const char* name; base::Duration granted, checkpointed, led_since, ended; bool is_right; };
  constexpr Case cases[] = {
      {"in the calm", 80s, 98s, 101s, 108s, true},
      {"in the calm, late", 80s, 98s, 101s, 110s, false},
      {"due before the calm", 60s, 76s, 80s, 103s, true},
      {"due before the calm, late", 60s, 76s, 80s, 104s, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LeaseOracleFixture f;
    f.commit_grant(7, 30, c.granted);
    f.commit_checkpoint(7, 4, c.checkpointed);
    f.begin_term(2, c.led_since);
    f.commit_end(7, c.ended);
    CHECK_EQ(f.is_clean(), c.is_right);
    CHECK_EQ(f.is_accused_of(LeaseGuarantee::ending), !c.is_right);
  }
}

TEST_CASE("a renewal has one answer, about its lease and with all its time") {
  struct Case { const char* name; std::int64_t id, ttl; LeaseGuarantee broken; };
  constexpr Case cases[] = {
      {"about another lease", 8, 5, LeaseGuarantee::answered},
      {"for less", 7, 4, LeaseGuarantee::answered},
      {"as if it had ended", 7, 0, LeaseGuarantee::standing},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LeaseOracleFixture f;
    f.grant();
    f.answer_renewal(f.ask(LeaseAsked::renew, 7, 2s), c.id, c.ttl, 2s);
    CHECK(f.is_accused_of(c.broken));
  }
}

TEST_CASE("what has ended is not renewed, by a leader that has not heard of the next one neither") {
  struct Case { const char* name; std::uint64_t ends_in_term; std::int64_t renewed_at_ms; bool is_right; };
  constexpr Case cases[] = {
      {"by who ended it", 1, 2'001, false},
      {"at the same instant", 1, 2'000, true},
      {"by the leader before, at the same instant", 2, 2'000, true},
      {"by the leader before", 2, 2'001, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LeaseOracleFixture f;
    f.grant();
    if (c.ends_in_term > 1) f.begin_term(c.ends_in_term, 1'900ms);
    f.ask(LeaseAsked::revoke, 7, 2s);
    f.commit_end(7, 2s);
    f.renew(std::chrono::milliseconds(c.renewed_at_ms));
    CHECK_EQ(f.is_clean(), c.is_right);
    CHECK_EQ(f.is_accused_of(LeaseGuarantee::over), !c.is_right);
  }
}

TEST_CASE("what is told of a lease is what there was at one time since it was asked") {
  struct Case { const char* name; std::int64_t ttl, granted; std::vector<std::string> keys; bool is_right; };
  const std::vector<Case> cases = {
      {"as it was asked", 5, 5, {"a"}, true},
      {"as it was answered", 3, 5, {"a", "b"}, true},
      {"with an election timeout", 6, 5, {"a"}, true},
      {"run out", 0, 5, {"a"}, true},
      {"with more time", 7, 5, {"a"}, false},
      {"run out long ago", -1, 5, {"a"}, false},
      {"granted for longer", 5, 6, {"a"}, false},
      {"without a key", 5, 5, {}, false},
      {"with another key", 5, 5, {"b"}, false},
      {"not there", -1, 0, {}, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LeaseOracleFixture f;
    f.grant();
    f.commit_put(1, "a", 7, 1s);
    const LeaseQuestion question = f.ask(LeaseAsked::look, 7, 2s);
    f.commit_put(2, "b", 7, 2s);
    f.look(question, c.ttl, c.granted, c.keys, 3s);
    CHECK_EQ(f.is_clean(), c.is_right);
  }
}

TEST_CASE("a lease is said to be there until somebody was told that it is not") {
  LeaseOracleFixture f;
  f.look(f.ask(LeaseAsked::look, 7, 1s), -1, 0, {}, 1s);
  f.grant();
  f.commit_end(7, 6s);
  f.look(f.ask(LeaseAsked::look, 7, 6s), 0, 5, {}, 6s);
  const LeaseQuestion asked_before = f.ask(LeaseAsked::look, 7, 6s);
  f.look(f.ask(LeaseAsked::look, 7, 6s), -1, 0, {}, 6s);
  f.look(asked_before, 0, 5, {}, 6s);
  CHECK_MESSAGE(f.is_clean(), f.findings.verdict().message);
  f.look(f.ask(LeaseAsked::look, 7, 6s), 0, 5, {}, 6s);
  CHECK(f.is_accused_of(LeaseGuarantee::standing));
}

TEST_CASE("leases that are listed stood together, where the member says that it stands") {
  struct Case { const char* name; std::vector<std::int64_t> ids; std::int64_t revision; bool is_right; };
  const std::vector<Case> cases = {
      {"none yet", {}, 1, true},
      {"the first", {7}, 1, true},
      {"both", {8, 7}, 1, true},
      {"both, with a key", {7, 8}, 2, true},
      {"the second", {8}, 3, true},
      {"one too few", {7}, 2, false},
      {"never together there", {7, 8}, 3, false},
      {"one twice", {8, 8}, 3, false},
      {"of the future", {8}, 4, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    LeaseOracleFixture f;
    f.commit_grant(7, 5, 1s);
    f.commit_grant(8, 60, 1s);
    f.commit_put(1, "a", 7, 2s);
    f.commit_end(7, 6s);
    f.list(c.ids, c.revision);
    CHECK_EQ(f.is_clean(), c.is_right);
    CHECK_EQ(f.is_accused_of(LeaseGuarantee::listed), !c.is_right);
  }
}

TEST_CASE("a request that is in order is refused only since the lease is not there, or there already") {
  const rpc::Status gone{rpc::StatusCode::not_found, "etcdserver: requested lease not found"};
  const rpc::Status taken{rpc::StatusCode::failed_precondition, "etcdserver: lease already exists"};
  LeaseOracleFixture right;
  right.oracle.on_error(right.ask(LeaseAsked::revoke, 7, 1s), gone);
  right.grant();
  right.oracle.on_error(right.ask(LeaseAsked::grant, 7, 2s), taken);
  right.oracle.on_error(right.ask(LeaseAsked::revoke, 7, 2s), {rpc::StatusCode::unavailable, "etcdserver: request timed out"});
  CHECK_MESSAGE(right.is_clean(), right.findings.verdict().message);

  LeaseOracleFixture f;
  SUBCASE("it is there") {
    f.grant();
    f.oracle.on_error(f.ask(LeaseAsked::revoke, 7, 2s), gone);
  }
  SUBCASE("it is not there") { f.oracle.on_error(f.ask(LeaseAsked::grant, 7, 2s), taken); }
  SUBCASE("for nothing") { f.oracle.on_error(f.ask(LeaseAsked::grant, 7, 2s), {rpc::StatusCode::invalid_argument, "etcdserver: key is not provided"}); }
  CHECK_FALSE(f.is_clean());
}

TEST_CASE_FIXTURE(LeaseOracleFixture, "the wait for an expiry counts from the last renewal, unless that has no response") {
  struct Engine final : Machines {
    bool is_idle(std::uint32_t) const override { return false; }
    void start_anew(std::uint32_t) override {}
    void restart(std::uint32_t) override {}
    void retire(std::uint32_t) override {}
    void kill_client(std::uint32_t, base::Duration) override {}
    void pause_client(std::uint32_t, base::Duration) override {}
    void on_waited(const ClientWait& wait) override { late_by = wait.waited - wait.allowance; }
    std::optional<base::Duration> late_by;
  } engine;
  oracle.use(engine);
  grant();
  std::optional<base::Duration> expected;
  SUBCASE("without a renewal") { expected = 2500ms; }
  SUBCASE("after a renewal") {
    renew(3s);
    expected = 500ms;
  }
  SUBCASE("after a lost renewal") { ask(LeaseAsked::renew, 7, 3s); }
  commit_end(7, 10s);
  CHECK(engine.late_by == expected);
}

}  // namespace sim::etcd
