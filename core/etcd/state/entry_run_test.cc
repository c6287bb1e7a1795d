#include "core/etcd/state/entry_run.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"
#include "core/etcd/testing/test_machine.h"
#include "core/etcd/testing/test_server.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::MachineFixture;
using testing::put_of;
using testing::TestServer;
using testing::txn_of;

struct Followed final : StoreFollower {
  void on_changes(mvcc::Revision revision, const std::vector<mvcc::KeyChange>& changes) override {
    told += to_text(revision) + ":" + std::to_string(changes.size()) + " ";
  }
  void on_many_changes(mvcc::Revision revision) override { told += to_text(revision) + ":many "; }
  void on_store_replaced(mvcc::Revision /*old_current*/) override {}
  std::string told;
};

void put_on_lease(MachineFixture& test, std::int64_t lease, int count) {
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(lease);
  grant.set_ttl(10);
  static_cast<void>(test.apply(CommandKind::lease_grant, grant));
  for (int i = 0; i < count; ++i) {
    etcdserverpb::PutRequest put = put_of("k" + std::to_string(100 + i), "v");
    put.set_lease(lease);
    test.put(put);
  }
}

// Wherever an entry is split into slices, it gives the same state, effect and response.
TEST_CASE("an entry that takes many turns does what it does in one") {
  const auto run_entries = [](std::uint64_t steps) {
    MachineFixture test(steps);
    Followed followed;
    test.machine().set_follower(&followed);
    put_on_lease(test, 7, 20);
    std::string all;
    const auto note = [&](const std::string& answer) {
      all += answer + "\n" + base::to_text(test.last.effect) + " " + base::to_text(test.last.state) + "\n";
    };
    test.between_slices = [&] { CHECK_FALSE(test.machine().store().current() == test.machine().store().newest().next()); };
    etcdserverpb::DeleteRangeRequest erase;
    erase.set_key("k105");
    erase.set_range_end("k112");
    erase.set_prev_kv(true);
    note(test.apply(CommandKind::delete_range, erase));
    note(test.txn("? v(k..z)>0 : get k..z, put a=1, del k115..k117 prev, [: get k..z count, put b=2] : put c=3"));
    note(test.txn(": put a=2, del k..z, put k101= v"));  // refused or not, the same
    etcdserverpb::PutRequest keep = put_of("k119", "");
    keep.set_ignore_value(true);
    etcdserverpb::TxnRequest refused = txn_of(": del k..z");
    *refused.add_success()->mutable_request_txn()->add_success()->mutable_request_put() = keep;
    note(test.apply(CommandKind::txn, refused));
    etcdserverpb::LeaseRevokeRequest revoke;
    revoke.set_id(7);
    note(test.apply(CommandKind::lease_revoke, revoke));
    note(test.apply(CommandKind::lease_revoke, revoke));
    CHECK(test.machine().leases().all().empty());
    const bool is_cut = steps < 100;
    CHECK_EQ(test.cuts > 5, is_cut);
    CHECK_EQ(steps < 100, followed.told.find("many") != std::string::npos);
    test.machine().set_follower(nullptr);
    return all;
  };
  const std::string at_once = run_entries(io::Slice::kNoLimit);
  CHECK_EQ(run_entries(1), at_once);
  CHECK_EQ(run_entries(3), at_once);
  CHECK_EQ(run_entries(10), at_once);
}

TEST_CASE("a revoked lease keeps its keys until all of them are deleted together") {
  MachineFixture test(2);
  put_on_lease(test, 7, 12);
  bool was_changing = false;
  test.between_slices = [&] {
    const Leases& leases = test.machine().leases();
    was_changing = was_changing || leases.is_changing();
    REQUIRE(leases.find(LeaseId{7}) != nullptr);
    if (!leases.is_changing()) CHECK_EQ(leases.find(LeaseId{7})->keys.size(), 12);
  };
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(7);
  static_cast<void>(test.apply(CommandKind::lease_revoke, revoke));
  CHECK(was_changing);
  CHECK_FALSE(test.machine().leases().is_changing());
}

// Reads, compactions and crashes between the slices.
TEST_CASE("a read during a large entry sees all of it or nothing") {
  TestServer test;
  test.config.tuning.slice_steps_max = 2;
  test.start();
  for (int i = 0; i < 50; ++i) test.put("k" + std::to_string(100 + i), "v");
  test.member.faults().turn_cost = 1ms;
  etcdserverpb::DeleteRangeRequest erase;
  erase.set_key("k");
  erase.set_range_end("l");
  TestServer::Call erased;
  test.channel->unary("/etcdserverpb.KV/DeleteRange", erase.SerializeAsString(), {}, erased);
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(40);
  TestServer::Call compacted;
  test.channel->unary("/etcdserverpb.KV/Compact", compaction.SerializeAsString(), {}, compacted);
  int before = 0;
  while (!erased.status) {
    etcdserverpb::RangeRequest range;
    range.set_key("k");
    range.set_range_end("l");
    range.set_serializable(true);
    const auto found = test.range(range);
    REQUIRE(found.ok());
    const bool is_before = found.body.header().revision() == 51;
    CHECK_EQ(found.body.count(), is_before ? 50 : 0);
    before += is_before ? 1 : 0;
  }
  CHECK_GT(before, 3);
  REQUIRE(test.sim.run_until([&] { return compacted.status.has_value(); }, 10s));
  CHECK_EQ(test.get("k", "l", 51).body.count(), 50);
  CHECK_EQ(test.get("k", "l").body.count(), 0);
}

TEST_CASE("a crash within an entry leaves nothing of it, and the log applies it again") {
  for (int steps = 0; steps < 60; steps += 7) {
    TestServer test;
    test.config.tuning.slice_steps_max = 2;
    test.config.tuning.store_batch_delay = 1ms;
    test.start();
    for (int i = 0; i < 20; ++i) test.put("k" + std::to_string(100 + i), "v");
    TestServer::Call erased;
    etcdserverpb::DeleteRangeRequest erase;
    erase.set_key("k");
    erase.set_range_end("l");
    test.channel->unary("/etcdserverpb.KV/DeleteRange", erase.SerializeAsString(), {}, erased);
    for (int i = 0; i < steps; ++i) test.sim.step();
    test.crash(io::sim::CrashKind::power_loss);
    test.member.restart();
    test.start();
    const std::int64_t count = test.get("k", "l").body.count();
    CAPTURE(steps);
    CHECK((count == 0 || count == 20));
    if (erased.status) CHECK_EQ(count, 0);
  }
}

TEST_CASE("a large response to a write is complete, and its client may disconnect at any turn") {
  TestServer test;
  test.config.tuning.slice_steps_max = 1;
  test.start();
  for (char c = 'a'; c < 'h'; ++c) CHECK(test.put(std::string("k") + c, std::string(1'200'000, c)).ok());
  const std::string read_all = txn_of(": get k..l, put z=1").SerializeAsString();
  for (int steps = 0; steps < 60; ++steps) {
    TestServer::Call call;
    test.channel->unary("/etcdserverpb.KV/Txn", read_all, {}, call);
    for (int i = 0; i < steps; ++i) test.sim.step();
    test.channel->cancel(call);
  }
  const auto erased = test.erase("k", "l", true);
  REQUIRE(erased.ok());
  REQUIRE_EQ(erased.body.prev_kvs_size(), 7);
  for (int i = 0; i < 7; ++i) CHECK(erased.body.prev_kvs(i).value() == std::string(1'200'000, static_cast<char>('a' + i)));
}

TEST_CASE("however many keys an entry deletes, no turn is longer") {
  const auto longest_turn = [](int count) {
    TestServer test;
    test.start();
    etcdserverpb::TxnRequest puts;
    for (int i = 0; i < count; ++i) {
      etcdserverpb::PutRequest& put = *puts.add_success()->mutable_request_put();
      put.set_key("k" + std::to_string(10000 + i));
      if (puts.success_size() < 100) continue;
      CHECK(test.call<etcdserverpb::TxnResponse>("/etcdserverpb.KV/Txn", puts).ok());
      puts.Clear();
    }
    base::Duration longest{};
    TestServer::Call call;
    etcdserverpb::DeleteRangeRequest erase;
    erase.set_key("k");
    erase.set_range_end("l");
    erase.set_prev_kv(true);
    test.channel->unary("/etcdserverpb.KV/DeleteRange", erase.SerializeAsString(), {}, call);
    const auto watch_turns = [&] {
      longest = std::max(longest, test.member.host().last_turn().spent());
      return call.status.has_value();
    };
    REQUIRE(test.sim.run_until(watch_turns, 100s));
    CHECK_EQ(call.status->code, rpc::StatusCode::ok);
    static_cast<void>(test.sim.run_until([&] { return watch_turns() && false; }, 5s));  // its rows reach the files
    return longest;
  };
  const base::Duration of_some = longest_turn(3000);
  CHECK_LT(of_some, 9ms);
  CHECK_LE(longest_turn(30000), of_some + 1ms);
}

}  // namespace
}  // namespace etcd
