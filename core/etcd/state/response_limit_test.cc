// The limit on what a write returns or copies, with a small value in place of 64 MiB.
#include "core/etcd/state/response_limit.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/level.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/testing/test_machine.h"
#include "core/node/level_list.h"

namespace etcd {
namespace {

using etcdserverpb::RangeRequest;

// Holds the keys a to e with 1000 bytes each. Three records fit into the limit, and four do not.
class LimitedMachine {
 public:
  LimitedMachine(node::Level level, std::uint64_t slice_steps_max) : test(slice_steps_max) {
    test.limits.write_response_bytes = 3500;
    test.reopen();
    lockstep::FeatureLevel raise;
    raise.set_level(node::to_number(level));
    test.apply(CommandKind::raise_level, raise);
    for (const char* const key : {"a", "b", "c", "d", "e"}) test.put(testing::put_of(key, std::string(1000, 'v')));
  }

  testing::MachineFixture test;
};

// Applies the command on a proposer, and on followers with and without slices. It changes the store unless it is refused.
void check_limited_write(const std::string& command, bool is_above_limit, bool has_large_response) {
  for (const node::Level level : {node::Level::release_0_2, node::Level::release_0_3}) {
    CAPTURE(node::to_number(level));
    const bool is_refused = is_above_limit && level == node::Level::release_0_3;
    LimitedMachine proposer(level, 1);
    const base::Hash128 before = proposer.test.machine().state_hash();
    std::string response;
    REQUIRE(proposer.test.apply_bytes(command, &response).has_value());
    CHECK_EQ(proposer.test.machine().state_hash() == before, is_refused);
    if (is_refused || has_large_response) {
      CHECK_EQ(response.substr(1), wire_error(is_refused ? ErrorId::response_too_large : ErrorId::response_dropped).text);
    } else {
      CHECK_EQ(response.front(), 0);
    }
    for (const std::uint64_t steps : {std::uint64_t{1}, io::Slice::kNoLimit}) {
      LimitedMachine follower(level, steps);
      REQUIRE(follower.test.apply_bytes(command, nullptr).has_value());
      CHECK(follower.test.machine().state_hash() == proposer.test.machine().state_hash());
    }
  }
}

TEST_CASE("a transaction above the response limit is refused by all members, and below that feature level only loses its response") {
  struct Case {
    std::string_view txn;
    bool is_above_limit;
  };
  for (const Case& c :
       {Case{": put p=1, get a, get a, get a", false}, Case{": put p=1, get a, get a, get a, get a", true},
        Case{": get a..z, put p=1", true}, Case{": [: get a, get a], [: [: get a, get a]], put p=1", true}, Case{": del a..z", false},
        Case{": del a..d prev", false}, Case{": del a..z prev, put z=1", true}, Case{": del a..c prev, del c..e prev", true},
        Case{": put p=1 : get a..z", false}, Case{": put a=1 prev, put b=1 prev, put c=1 prev, put d=1 prev", true}}) {
    CAPTURE(c.txn);
    check_limited_write(encode_command(CommandKind::txn, testing::txn_of(c.txn)), c.is_above_limit, c.is_above_limit);
  }
}

TEST_CASE("values that a transaction holds for sorting count towards the response limit") {
  etcdserverpb::TxnRequest txn = testing::txn_of(": put p=1, get a..f");
  RangeRequest& range = *txn.mutable_success(1)->mutable_request_range();
  range.set_keys_only(true);
  check_limited_write(encode_command(CommandKind::txn, txn), false, false);
  range.set_sort_target(RangeRequest::VALUE);
  range.set_sort_order(RangeRequest::DESCEND);
  check_limited_write(encode_command(CommandKind::txn, txn), true, true);
  range.set_limit(2);
  check_limited_write(encode_command(CommandKind::txn, txn), false, false);
}

TEST_CASE("values that a transaction copies with ignore_value count towards the response limit") {
  etcdserverpb::TxnRequest txn;
  for (const char* const key : {"a", "b", "c", "d"}) {
    etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(key);
    put.set_ignore_value(true);
  }
  check_limited_write(encode_command(CommandKind::txn, txn), true, false);
}

TEST_CASE("a DeleteRange with prev_kv has the same response limit") {
  etcdserverpb::DeleteRangeRequest erase;
  erase.set_key("a");
  erase.set_range_end("z");
  check_limited_write(encode_command(CommandKind::delete_range, erase), false, false);
  erase.set_prev_kv(true);
  check_limited_write(encode_command(CommandKind::delete_range, erase), true, true);
}

}  // namespace
}  // namespace etcd
