// Commands that no correct member proposes: a leader keeps them out of the log, or applying them does no harm.
#include "core/etcd/state/apply_command.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "core/api/level.pb.h"
#include "core/etcd/testing/test_machine.h"
#include "core/node/group.h"
#include "core/node/level_list.h"
#include "core/peer/protobuf_log.h"

namespace etcd {
namespace {

// The publication that a10446b commits for member 5 with `--name` "zürich" in Latin-1.
constexpr std::string_view kLatin1Publication = "\x03\x08\x05\x1a\x08\x0a\x06z\xfcrich";
constexpr std::string_view kRepairedName = "z\xef\xbf\xbdrich";

TEST_CASE("a committed name that is not UTF-8 is applied with replacement characters, and the store opens again") {
  testing::MachineFixture test;
  REQUIRE(test.apply_bytes(kLatin1Publication, nullptr).has_value());
  test.let_time_pass();
  test.reopen();
  CHECK_EQ(test.machine().members().all().at(base::MemberId(5)).member_attributes().name(), kRepairedName);
}

TEST_CASE("names and URLs that are not UTF-8 are repaired before they enter the log") {
  const peer::ProtobufLogSilencer silencer;
  membershippb::Member member;
  member.set_id(5);
  member.mutable_member_attributes()->set_name("z\xfcrich");
  member.mutable_member_attributes()->add_client_urls("http://z\xfcrich:2379");
  const std::string command = encode_command(CommandKind::publish_member, member);
  REQUIRE(member.ParseFromString(command.substr(1)));
  CHECK_EQ(member.member_attributes().name(), kRepairedName);
  CHECK(node::context_of(node::configuration_member(base::MemberId(5), {"http://z\xfcrich:2380"}, false)).has_value());
}

TEST_CASE("a command that would stop a member is not applicable") {
  const peer::ProtobufLogSilencer silencer;
  CHECK_FALSE(is_applicable(kLatin1Publication, node::kNewestLevel, {}));
  CHECK_FALSE(is_applicable("", node::kNewestLevel, {}));
  CHECK(is_applicable(encode_command(CommandKind::put, testing::put_of("a", "b")), node::Level::first, {}));
  lockstep::FeatureLevel raise;
  raise.set_level(node::to_number(node::kNewestLevel));
  CHECK_FALSE(is_applicable(encode_command(CommandKind::raise_level, raise), node::Level::first, {}));
  testing::MachineFixture test;
  for (char kind = 0; kind < 30; ++kind) {
    for (const std::string_view message : {"", "\xff", "\x08\x01", "\x0a\x01\xfc", "\x12\x01\xfc", "\x0a\x01x", "\x78\x63"}) {
      const std::string command = kind + std::string(message);
      CAPTURE(static_cast<int>(kind));
      CAPTURE(message);
      const bool is_accepted = is_applicable(command, node::kNewestLevel, {});
      const bool is_applied = test.apply_bytes(command, nullptr).has_value();
      if (kind != static_cast<char>(CommandKind::publish_member)) CHECK_EQ(is_accepted, is_applied);
    }
  }
}

TEST_CASE("committed operations that validation would have refused are refused when they are applied") {
  testing::MachineFixture test;
  CHECK_EQ(test.apply(CommandKind::put, testing::put_of("", "v")), "3 etcdserver: key is not provided");
  etcdserverpb::TxnRequest txn;
  *txn.add_success()->mutable_request_put() = testing::put_of("a", "v");
  etcdserverpb::RequestOp& operation = *txn.add_success();
  CHECK_EQ(test.apply(CommandKind::txn, txn), "3 etcdserver: key not found");
  operation.mutable_request_put();
  CHECK_EQ(test.apply(CommandKind::txn, txn), "3 etcdserver: key is not provided");
  operation.mutable_request_range()->set_key("a");
  operation.mutable_request_range()->set_sort_target(static_cast<etcdserverpb::RangeRequest::SortTarget>(9));
  CHECK_EQ(test.apply(CommandKind::txn, txn), "3 etcdserver: invalid sort option");
  CHECK_EQ(test.machine().store().key_count(), 0);
}

TEST_CASE("a malformed transaction that is too large for a leader to check is refused when it is applied") {
  const peer::ProtobufLogSilencer silencer;
  etcdserverpb::TxnRequest txn;
  for (int i = 0; i < 1000; ++i) *txn.add_success()->mutable_request_put() = testing::put_of(std::to_string(i), "v");
  const std::string command = encode_command(CommandKind::txn, txn) + "\x12\x01\xff";
  REQUIRE(is_applicable(command, node::kNewestLevel, {}));
  testing::MachineFixture test;
  CHECK(test.apply_bytes(command, nullptr).has_value());
  CHECK_EQ(test.machine().store().key_count(), 0);
}

}  // namespace
}  // namespace etcd
