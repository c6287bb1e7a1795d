#include "apps/lockstep/cluster/new_member.h"

#include <doctest/doctest.h>

#include <ostream>

namespace lockstep {

namespace {

NewMember newcomer(const std::string& name, std::string_view peer_urls) {
  return {name, read_member_urls("peer-urls", peer_urls).value(), {}};
}

MemberList founded_cluster() { return {7, {{1, "m1", {"http://10.0.0.1:2380"}, {"unix://socket:0", "https://10.0.0.1:8001"}}}}; }

}  // namespace

TEST_CASE("a new member gets the variables of its program") {
  MemberList list = founded_cluster();
  NewMember member = newcomer("m2", "http://m2.example:2380");
  member.client_urls = client_urls_for(list, member).value();
  list.members.push_back({2, "", {"http://m2.example:2380"}, {}});
  const MemberProgram service{"queued", true};
  CHECK_EQ(join_command(join_settings(list, 2, member, service), service),
           "LOCKSTEP_NAME=m2 \\\n"
           "LOCKSTEP_INITIAL_CLUSTER=m1=http://10.0.0.1:2380,m2=http://m2.example:2380 \\\n"
           "LOCKSTEP_INITIAL_CLUSTER_STATE=existing \\\n"
           "LOCKSTEP_INITIAL_ADVERTISE_PEER_URLS=http://m2.example:2380 \\\n"
           "LOCKSTEP_LISTEN_PEER_URLS=http://0.0.0.0:2380 \\\n"
           "LOCKSTEP_ADVERTISE_CLIENT_URLS=https://m2.example:8001 \\\n"
           "LOCKSTEP_LISTEN_CLIENT_URLS=https://0.0.0.0:8001 \\\n"
           "queued\n");
  CHECK_EQ(join_settings(list, 2, member, {"etcd", false}).front().first, "ETCD_NAME");
}

TEST_CASE("the initial cluster has a distinct name for each member, and is one shell word") {
  const MemberList list{7,
                        {{0xa, "twin", {"http://a:1"}, {}},
                         {0xb, "twin", {"http://b:1"}, {}},
                         {0xc, "", {"http://c:1"}, {}},
                         {0xd, "$(id)", {"http://d:1"}, {}},
                         {0xe, "", {"http://[::1]:1", "http://e:1"}, {}}}};
  const MemberProgram program{"lockstepd", false};
  const std::string text = join_command(join_settings(list, 0xe, newcomer("new", "http://e:1,http://[::1]:1"), program), program);
  CHECK_NE(text.find("CLUSTER='$(id)=http://d:1,a=http://a:1,b=http://b:1,c=http://c:1,new=http://[::1]:1,new=http://e:1' \\\n"),
           std::string::npos);
}

TEST_CASE("a new member needs a name and addresses of its own") {
  const MemberList list = founded_cluster();
  CHECK(check_is_new(list, newcomer("m2", "http://10.0.0.1:2381")));
  CHECK(check_is_new(list, newcomer("m1", "http://10.0.0.2:2380")).error().detail.ends_with("`lockstep member remove 1` to replace it"));
  CHECK_FALSE(check_is_new(list, newcomer("m2", "https://10.0.0.1:2380")));
  CHECK_FALSE(client_urls_for(list, newcomer("m2", "http://10.0.0.1:2381")));
  CHECK_FALSE(client_urls_for(list, newcomer("m2", "http://10.0.0.2:8001")));
  CHECK_EQ(client_urls_for(list, newcomer("m2", "http://[fd00::2]:2380"))->front().text, "https://[fd00::2]:8001");
  for (const std::string_view urls : {"", "10.0.0.2:2380", "http://10.0.0.2", "http://0.0.0.0:2380", "unix://a:1", "http://a:1,"}) {
    CAPTURE(urls);
    CHECK_FALSE(read_member_urls("peer-urls", urls));
  }
}

TEST_CASE("only a member that has not started counts as the result of an earlier command") {
  MemberList list = founded_cluster();
  list.members.push_back({2, "", {"http://10.0.0.2:2380"}, {}});
  NewMember member = newcomer("m2", "http://10.0.0.2:2380");
  CHECK_EQ(added_earlier(list, member), &list.members[1]);
  CHECK_FALSE(added_earlier(list, newcomer("m1", "http://10.0.0.2:2380")));
  CHECK_FALSE(added_earlier(list, newcomer("m2", "http://10.0.0.1:2380")));
  member.is_learner = true;
  CHECK_FALSE(added_earlier(list, member));
}

}  // namespace lockstep
