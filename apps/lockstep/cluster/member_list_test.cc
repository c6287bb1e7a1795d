#include "apps/lockstep/cluster/member_list.h"

#include <doctest/doctest.h>

#include <ostream>

namespace lockstep {

TEST_CASE("a member is named by its name or its ID, unless that is ambiguous") {
  const MemberList list{7, {{0xa1, "m1", {}, {}}, {0xb2, "a1", {}, {}}, {0xc3, "", {}, {}}}};
  CHECK_EQ(member_named(list, "m1")->id, 0xa1);
  CHECK_EQ(member_named(list, "00B2")->id, 0xb2);
  CHECK_EQ(member_named(list, "c3")->id, 0xc3);
  CHECK_EQ(member_named(list, "a1").error().detail, "`a1` means several members, so pass an ID: m1 (a1), a1 (b2)");
  CHECK_EQ(
      member_named(list, "c3x").error().detail,
      "the cluster has no member `c3x`; its members are m1 (a1), a1 (b2), c3; a member has no name until it has started, so pass its ID");
  CHECK_FALSE(member_named(list, ""));
}

TEST_CASE("the member list is a table by name, or JSON with hexadecimal IDs") {
  const MemberList list{0xff,
                        {{1, "zürich", {"http://a:1", "http://b:1"}, {"http://a:2"}},
                         {0xfffffffffffffffe, "", {"http://c:1"}, {}, true},
                         {2, "a\x1b", {"http://d:1"}, {"http://d:2"}}}};
  CHECK_EQ(member_table(list),
           "NAME    ID                ROLE     STARTED  PEER URLS              CLIENT URLS\n"
           "-       fffffffffffffffe  learner  no       http://c:1             -\n"
           "a\\x1b   2                 voter    yes      http://d:1             http://d:2\n"
           "zürich  1                 voter    yes      http://a:1,http://b:1  http://a:2\n");
  const Json json = member_list_json(list);
  CHECK_EQ(json["cluster"], "ff");
  CHECK_EQ(json["members"][1].dump(), R"({"id":"fffffffffffffffe","name":"","isLearner":true,"peerURLs":["http://c:1"],"clientURLs":[]})");
}

}  // namespace lockstep
