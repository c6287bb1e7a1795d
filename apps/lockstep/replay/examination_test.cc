#include "apps/lockstep/replay/examination.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "apps/lockstep/replay/test_files.h"
#include "core/api/auth.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/testing/test_server.h"

namespace lockstep {
namespace {

// Three changes of keys, one lease, one user: revision 4.
void fill(etcd::testing::TestServer& server) {
  REQUIRE(server.put("a", "1").ok());
  REQUIRE(server.put("b", "2").ok());
  REQUIRE(server.erase("a", "").ok());
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(7);
  grant.set_ttl(60);
  REQUIRE(server.call<etcdserverpb::LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", grant).ok());
  etcdserverpb::AuthUserAddRequest user;
  user.set_name("eve");
  user.set_password("secret");
  REQUIRE(server.call<etcdserverpb::AuthUserAddResponse>("/etcdserverpb.Auth/UserAdd", user).ok());
}

io::sim::StoredFile& find(std::vector<io::sim::StoredFile>& files, std::string_view path) {
  const auto found = std::find_if(files.begin(), files.end(), [&](const io::sim::StoredFile& file) { return file.path == path; });
  REQUIRE_MESSAGE(found != files.end(), path);
  return *found;
}

void change_byte(io::sim::FileImage& image, std::uint64_t offset) {
  std::string byte(1, '\0');
  REQUIRE_EQ(image.read(offset, base::as_writable_bytes(byte)), 1);
  byte[0] = static_cast<char>(byte[0] ^ 1);
  image.write(offset, base::as_bytes(byte));
}

}  // namespace

TEST_CASE("a member's files alone give its Raft state and the contents of its store") {
  etcd::testing::TestServer server;
  server.start();
  fill(server);
  server.crash(io::sim::CrashKind::process_kill);
  const std::vector<io::sim::StoredFile> files = files_left_on(server.member);

  const ReplayFacts facts = examine(files, LogEnd::as_known);
  REQUIRE_EQ(facts.log.failure, "");
  REQUIRE_EQ(facts.state.failure, "");
  CHECK_EQ(facts.log.term, 1);
  CHECK_EQ(facts.log.voted_for, facts.log.member);
  REQUIRE_EQ(facts.log.group.size(), 1);
  CHECK_EQ(facts.log.group[0].id, facts.log.member);
  CHECK_EQ(facts.log.group[0].peer_urls, std::vector<std::string>{"http://localhost:2380"});
  CHECK(is_alone(facts.log));
  CHECK_EQ(facts.state.applied, facts.log.last);  // the only voter has committed everything
  CHECK_EQ(facts.state.revision, 4);
  CHECK_EQ(facts.state.compacted, 0);
  CHECK_EQ(facts.state.keys, 1);
  CHECK_EQ(facts.state.leases, 1);
  CHECK_EQ(facts.state.users, 1);
  CHECK_FALSE(facts.state.is_auth_enabled);
  CHECK(facts.state.alarms.empty());
  CHECK_EQ(facts.state.names.at(facts.log.member), "default");
  CHECK_EQ(facts.state.client_urls, std::vector<std::string>{"http://m1:2379"});
}

TEST_CASE("the Raft state is reported even if the store cannot be opened") {
  etcd::testing::TestServer server;
  server.start();
  fill(server);
  server.crash(io::sim::CrashKind::process_kill);
  std::vector<io::sim::StoredFile> files = files_left_on(server.member);
  change_byte(*find(files, "store-1/db").bytes, 20);

  const ReplayFacts facts = examine(files, LogEnd::as_known);
  CHECK_EQ(facts.log.failure, "");
  CHECK_EQ(facts.log.group.size(), 1);
  CHECK_NE(facts.state.failure, "");
}

TEST_CASE("facts survive a round trip through JSON") {
  ReplayFacts facts;
  facts.log.member = "a";
  facts.log.group = {{"a", {"http://a:2380"}, false}, {"b", {}, true}};
  facts.state.names = {{"a", "m1"}};
  facts.state.alarms = {"NOSPACE a"};
  facts.state.revision = 17;
  CHECK_EQ(json_of(log_facts_of(json_of(facts.log))), json_of(facts.log));
  CHECK_EQ(json_of(state_facts_of(json_of(facts.state))), json_of(facts.state));
  CHECK(log_facts_of(json_of(facts.log)).group[1].is_learner);
  CHECK_EQ(state_facts_of(json_of(facts.state)).revision, 17);
  facts.state.failure = "rotten";
  CHECK_EQ(state_facts_of(json_of(facts.state)).failure, "rotten");
}

}  // namespace lockstep
