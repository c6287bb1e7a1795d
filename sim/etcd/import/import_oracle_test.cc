#include "sim/etcd/import/import_oracle.h"

#include <doctest/doctest.h>

#include <string>

namespace sim::etcd {
namespace {

struct ImportOracleFixture {
  ImportOracleFixture() {
    response.mutable_header()->set_cluster_id(kStoppedCluster.value());
    response.mutable_header()->set_member_id(stopped_member_id(0).value());
    response.mutable_header()->set_raft_term(3);
    response.mutable_header()->set_revision(1);
  }
  void add_key(const std::string& key) {
    response.mutable_header()->set_revision(response.header().revision() + 1);
    response.add_kvs()->set_key(key);
    response.mutable_kvs()->rbegin()->set_mod_revision(response.header().revision());
  }
  bool has_found(const std::string& text) const { return findings.verdict().message.find(text) != std::string::npos; }

  StoppedEtcd etcd{{{{"member/snap/db", "12345"}}}, false, 3, {"revision 2: k1=@2", "revision 3: k1=@2 k2=@3"}};
  Findings findings;
  ImportOracle oracle{etcd, findings};
  etcdserverpb::RangeResponse response;
};

TEST_CASE_FIXTURE(ImportOracleFixture, "an imported state has etcd's acknowledged writes") {
  oracle.on_range(0, response, false);
  CHECK(has_found("lacks a write that etcd acknowledged"));
}

TEST_CASE_FIXTURE(ImportOracleFixture, "a cluster keeps one imported state, and its later writes") {
  add_key("k1");
  oracle.on_range(0, response, true);
  oracle.on_acknowledged("n1");
  oracle.on_range(0, response, false);
  REQUIRE(findings.is_clean());
  std::string expected = "has lost a write";
  SUBCASE("lost write") {}
  SUBCASE("another state") {
    add_key("k2");
    expected = "another imported state";
  }
  oracle.on_range(0, response, true);
  CHECK(has_found(expected));
}

TEST_CASE_FIXTURE(ImportOracleFixture, "etcd's files are kept, where etcd does not start") {
  const io::sim::FileStanding kept{.path = "before-import/member/snap/db", .size = 5};
  oracle.on_files(0, {kept, {.path = "member"}}, true);
  REQUIRE(findings.is_clean());
  SUBCASE("too early") {
    oracle.on_files(0, {kept, {.path = "member"}}, false);
    CHECK(has_found("still ran etcd"));
  }
  SUBCASE("no marker") {
    oracle.on_files(0, {kept}, true);
    CHECK(has_found("nothing keeps etcd from starting"));
  }
  SUBCASE("lost") {
    oracle.on_files(0, {{.path = "member"}}, true);
    CHECK(has_found("has lost a file"));
  }
}

TEST_CASE_FIXTURE(ImportOracleFixture, "an import refuses, or rejects a database, only with a reason") {
  SUBCASE("sound database") {
    oracle.on_rejected(0);
    CHECK(has_found("has a sound etcd database"));
  }
  SUBCASE("a majority outvotes the diverged member") {
    etcd.diverged = {0, EtcdDivergence::lost_write, "", 0, true};
    oracle.on_rejected(0);
    REQUIRE(findings.is_clean());
    CHECK_FALSE(oracle.on_refused(0, "why"));
    CHECK(has_found("although a majority of the voters has sound files: why"));
  }
  SUBCASE("damaged file") {
    oracle.on_file_damaged();
    CHECK(oracle.on_refused(0, "why"));
    CHECK_FALSE(oracle.on_refused(0, "why"));
    REQUIRE(findings.is_clean());
    oracle.report_refusal();
    CHECK(findings.verdict().kind == VerdictKind::refused);
  }
}

}  // namespace
}  // namespace sim::etcd
