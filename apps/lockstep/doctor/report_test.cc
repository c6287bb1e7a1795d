#include "apps/lockstep/doctor/report.h"

#include <doctest/doctest.h>

#include <string>

#include "apps/lockstep/doctor/bundle.h"
#include "apps/lockstep/doctor/http_fetch.h"
#include "apps/lockstep/doctor/rules.h"
#include "apps/lockstep/doctor/test_facts.h"

namespace lockstep {

TEST_CASE("the report of a healthy cluster has a plain verdict and the list of checks") {
  const ClusterFacts facts = healthy_cluster(3);
  const std::string text = text_of(facts, judge(facts), true);
  CHECK_EQ(text.substr(0, text.find("\n\n")), "healthy: 3 members, the leader is m1");
  CHECK_NE(text.find("\nChecked availability"), std::string::npos);
  CHECK_NE(text.find("Queried http://127.0.0.1:1001 and, from the member list, http://127.0.0.1:1002, http://127.0.0.1:1003."),
           std::string::npos);
  CHECK_EQ(text.find('\x1b'), std::string::npos);
}

TEST_CASE("the first line is the verdict, and the findings follow with their commands") {
  ClusterFacts facts = healthy_cluster(3);
  silence(facts, 2);
  const std::string text = text_of(facts, judge(facts), false);
  CHECK(text.starts_with(
      "at risk: m3 does not respond\n\n1. at risk: m3 does not respond\n   on     m3\n   seen   http://127.0.0.1:1003: connection "
      "refused\n   do     Start the member on its machine, and check its log for why it exited. If its data is lost,"));
  CHECK_NE(text.find("add a new one\n            systemctl start lockstepd\n"), std::string::npos);
  CHECK(text_of(facts, judge(facts), true).starts_with("\x1b[1;33mat risk: m3 does not respond\x1b[0m\n"));
  const Json json = Json::parse(json_text(facts, judge(facts)));
  CHECK_EQ(json["verdict"], "at risk");
  CHECK_EQ(json["findings"][0]["cause"], "member-silent");
  CHECK_EQ(json["members"][2]["answers"], false);
}

TEST_CASE("control characters in a member's name are escaped") {
  ClusterFacts facts = healthy_cluster(3);
  facts.members[2].listed.name = "x\x1b[2J\ny";
  silence(facts, 2);
  const std::string text = text_of(facts, judge(facts), false);
  CHECK_EQ(text.find('\x1b'), std::string::npos);
  CHECK(text.starts_with("at risk: x\\x1b[2J\\x0ay does not respond\n"));
}

TEST_CASE("a bundle contains only the harmless flags of a command line") {
  CHECK_EQ(harmless_flags({"etcd", "--name", "a", "--discovery-password=secret1", "--discovery-password", "secret2", "--auth-token",
                           "jwt,priv-key=secret3", "-data-dir=/d", "--initial-cluster-token", "secret4", "--enable-pprof", "--secret5"}),
           "--name=a\n--…\n--…\n--…\n--data-dir=/d\n--…\n--enable-pprof\n--…\n");
}

TEST_CASE("a tar file has a header for each file, and whole blocks") {
  const std::string tar = tar_of({{"a/b.txt", "hello"}, {"c", std::string(512, 'x')}}, kTestNow);
  CHECK_EQ(tar.size(), 512 * (1 + 1 + 1 + 1 + 2));
  CHECK_EQ(tar.substr(0, 8), std::string("a/b.txt\0", 8));
  CHECK_EQ(tar.substr(124, 11), "00000000005");
  CHECK_EQ(tar.substr(257, 8), std::string("ustar\00000", 8));
  CHECK_EQ(tar.substr(512, 5), "hello");
}

TEST_CASE("an HTTP response has a status, a date and a body") {
  const HttpResult page = parse_http_response("HTTP/1.0 200 OK\r\nDate: Mon, 21 Dec 2026 02:57:48 GMT\r\nX: y\r\n\r\nhello\n");
  CHECK_EQ(page.status, 200);
  CHECK_EQ(page.date, 1797821868);
  CHECK_EQ(page.body, "hello\n");
  CHECK_EQ(parse_http_response("HTTP/1.1 404 Not Found\r\n\r\n").status, 404);
  for (const char* const none : {"", "HTTP/1.1 200", "\x15\x03\x01", "HTTP/1.1\r\n\r\n"}) CHECK_EQ(parse_http_response(none).status, 0);
}

}  // namespace lockstep
