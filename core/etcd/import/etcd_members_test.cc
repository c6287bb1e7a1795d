#include "core/etcd/import/etcd_members.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/etcd/import/test_files.h"

namespace etcd {
namespace {

using testing::member_change;
using testing::member_json;

std::string members_text(const EtcdMembers& members) {
  std::string text;
  for (const auto& [id, member] : members.current) text += base::to_text(id) + "=" + member.peer_urls[0] + (member.is_learner ? "* " : " ");
  for (const base::MemberId id : members.removed) text += "-" + base::to_text(id);
  return text;
}

const EtcdMembers kSomeMembers{{{base::MemberId(1), {"", {"a"}, false}}, {base::MemberId(2), {"", {"b"}, true}}}, {base::MemberId(9)}};

TEST_CASE("a member change has the effect that it has in etcd") {
  struct Case {
    std::string change;
    std::string members;
  };
  const std::string unchanged = "1=a 2=b* -9";
  const std::vector<Case> cases = {
      {member_change(0, 3, member_json("c")), "1=a 2=b* 3=c -9"},
      {member_change(0, 1, member_json("c")), unchanged},        // the ID exists
      {member_change(0, 3, member_json("b")), unchanged},        // the URL exists
      {member_change(0, 9, member_json("c")), unchanged},        // the ID was removed
      {member_change(3, 3, member_json("c", true)), unchanged},  // too many learners
      {member_change(3, 4, member_json("c", true)), "1=a 2=b* 4=c* -9"},
      {member_change(0, 2, R"({"isPromote":true})"), "1=a 2=b -9"},
      {member_change(1, 2), "1=a -2-9"},
      {member_change(1, 3), unchanged},
      {member_change(2, 2, member_json("c")), "1=a 2=c* -9"},
      {member_change(2, 2, member_json("a")), unchanged},
  };
  for (const Case& one : cases) {
    EtcdMembers members = kSomeMembers;
    REQUIRE(apply_member_change(one.change, {1, {base::MemberId(4)}}, members));
    CHECK_EQ(members_text(members), one.members);
  }
  EtcdMembers members;
  CHECK_FALSE(apply_member_change(member_change(0, 3, "{"), {}, members));
}

TEST_CASE("etcd's snapshot file gives the members, unless its checksum is wrong") {
  std::string file = testing::snapshot_file(testing::entry_id(2, 30), kSomeMembers);
  const base::Result<EtcdSnapshot> snapshot = parse_etcd_snapshot(file);
  REQUIRE(snapshot);
  CHECK_EQ(base::to_text(snapshot->last), "2/30");
  CHECK_EQ(members_text(snapshot->members), "1=a 2=b* -9");
  file[file.find("\"9\"") + 1] = '8';
  CHECK_FALSE(parse_etcd_snapshot(file));
}

}  // namespace
}  // namespace etcd
