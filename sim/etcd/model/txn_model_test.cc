#include "sim/etcd/model/txn_model.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "core/api/short_text.h"
#include "sim/etcd/kv/wire_request.h"

namespace sim::etcd {

namespace {

struct TxnModelFixture {
  // k1 put twice (2, 3), k2 once (4)
  TxnModelFixture() { model.put("k1", "a"), model.put("k1", "b"), model.put("k2", "c"); }
  etcdserverpb::TxnRequest request(const std::string& text) const {
    etcdserverpb::TxnRequest txn;
    REQUIRE(txn.ParseFromString(make_request(0, 1, *parse_operation(text), model, model.revision()).bytes));
    return txn;
  }
  std::string run(const std::string& text) {
    const TxnAnswer answer = run_txn(model, request(text));
    return answer ? lockstep::detail::short_text(*answer) : "refused";
  }
  Model model;
};

}  // namespace

TEST_CASE("compares look at what was there before the transaction") {
  struct Case { const char* compare; bool holds; };
  const Case cases[] = {
      {"k1 version = 2", true},  {"k1 version > 2", false}, {"k1 create = 2", true}, {"k1 mod = seen", true},   {"k1 mod != seen", false},
      {"k1 value = seen", true}, {"k9 value != seen", false}, {"k9 version = 0", true}, {"k1 * version > 0", true}, {"k1 * version > 1", false},
      {"k8 * mod = 0", true},    {"k1 mod < 4", true},
  };
  for (const Case& c : cases) {
    CAPTURE(c.compare);
    TxnModelFixture f;
    const std::string answer = f.run(std::string("txn [ ") + c.compare + " ] [ get k2 count ] [ put k5 0 ]");
    CHECK_EQ(answer.find("succeeded: true") != std::string::npos, c.holds);
    CHECK_EQ(f.model.revision(), c.holds ? 4 : 5);
  }
}

TEST_CASE("changes share one revision, and what follows them sees them") {
  TxnModelFixture f;
  const std::string answer = f.run("txn [ ] [ get k1 count ; put k3 0 ; get k1 * count ; delete k1 ; txn [ k3 version = 0 ] [ put k4 0 ] [ ] ] [ ]");
  CHECK_EQ(f.model.revision(), 5);
  CHECK_EQ(answer,
           "header { revision: 5 } succeeded: true "
           "responses { response_range { header { revision: 4 } count: 1 } } "
           "responses { response_put { header { revision: 5 } } } "
           "responses { response_range { header { revision: 5 } count: 3 } } "
           "responses { response_delete_range { header { revision: 5 } deleted: 1 } } "
           "responses { response_txn { header { } succeeded: true responses { response_put { header { revision: 5 } } } } }");
}

TEST_CASE("a put keeps the value or the lease that it asks to keep") {
  TxnModelFixture f;
  REQUIRE(f.model.grant(7, 60));
  f.run("txn [ ] [ put k1 0 keep_value lease=7 ] [ ]");
  CHECK_EQ(f.model.find("k1", 5)->value, "b");
  f.run("txn [ ] [ put k1 0 keep_lease ] [ ]");
  CHECK_NE(f.model.find("k1", 6)->value, "b");
  CHECK_EQ(f.model.find("k1", 6)->lease, 7);
}

TEST_CASE("filters leave keys out before the limit does, and change no count") {
  const auto shown = [](const std::string& options) {
    TxnModelFixture f;
    const etcdserverpb::RangeResponse range = run_txn(f.model, f.request("txn [ ] [ get k1 * " + options + " ] [ ]"))->responses(0).response_range();
    CHECK_EQ(range.count(), 2);
    std::string keys;
    for (const mvccpb::KeyValue& kv : range.kvs()) keys += kv.key();
    return keys + (range.more() ? "+" : "");
  };
  CHECK_EQ(shown("limit=1 min_mod=0"), "k2");
  CHECK_EQ(shown("limit=1 min_mod=1"), "k1+");
  CHECK_EQ(shown("max_mod=1"), "k1");
  CHECK_EQ(shown("min_create=1"), "k2");
  CHECK_EQ(shown("max_create=2"), "k1");
  CHECK_EQ(shown("max_create=3"), "");
}

TEST_CASE("a path that names an unreadable revision changes nothing") {
  TxnModelFixture f;
  REQUIRE(f.model.compact(3));
  CHECK_EQ(f.run("txn [ ] [ put k3 0 ; get k1 back=2 ] [ ]"), "refused");
  CHECK_EQ(f.model.revision(), 4);
  CHECK_NE(f.run("txn [ ] [ put k3 0 ; get k1 back=1 ] [ ]"), "refused");
  CHECK_NE(f.run("txn [ k1 version > 9 ] [ get k1 back=3 ] [ put k3 0 ]"), "refused");
}

TEST_CASE("a path with a put whose lease is not there changes nothing, and the first obstacle on it tells why") {
  struct Case { const char* what; std::optional<ModelRefusal> why; };
  const Case cases[] = {
      {"txn [ ] [ put k3 0 lease=7 ] [ ]", std::nullopt},
      {"txn [ ] [ put k3 0 ; put k4 0 lease=8 ] [ ]", ModelRefusal::lease},
      {"txn [ k1 version > 9 ] [ put k3 0 lease=8 ] [ put k3 0 ]", std::nullopt},
      {"txn [ ] [ txn [ ] [ put k3 0 lease=8 ] [ ] ; get k1 back=2 ] [ ]", ModelRefusal::lease},
      {"txn [ ] [ get k1 back=2 ; put k3 0 lease=8 ] [ ]", ModelRefusal::revision},
      {"txn [ ] [ put k1 0 keep_value ; put k2 0 keep_lease ] [ ]", std::nullopt},
      {"txn [ ] [ put k3 0 keep_lease ] [ ]", ModelRefusal::key},
      {"txn [ ] [ put k3 0 keep_value lease=8 ] [ ]", ModelRefusal::lease},
      {"txn [ ] [ put k2 0 keep_value ; delete k1 * ] [ ]", std::nullopt},
      {"txn [ ] [ delete k1 * ; txn [ ] [ put k2 0 keep_value ] [ ] ] [ ]", ModelRefusal::key},
  };
  for (const Case& c : cases) {
    CAPTURE(c.what);
    TxnModelFixture f;
    REQUIRE(f.model.grant(7, 60));
    REQUIRE(f.model.compact(3));
    const TxnAnswer answer = run_txn(f.model, f.request(c.what));
    CHECK_EQ(answer.has_value(), !c.why.has_value());
    if (!answer) CHECK((answer.error() == c.why));
    CHECK_EQ(f.model.revision(), c.why ? 4 : 5);
  }
}

TEST_CASE("a transaction sees and compares leases, and moves keys between them") {
  TxnModelFixture f;
  REQUIRE(f.model.grant(7, 60));
  REQUIRE(f.model.grant(8, 60));
  REQUIRE(f.model.put("k1", "d", 7));  // 5
  CHECK_EQ(f.run("txn [ k1 lease = 7 ; k9 lease = 0 ; k2 lease != 7 ] [ put k1 0 lease=8 prev ] [ ]"),
           "header { revision: 6 } succeeded: true responses { response_put { header { revision: 6 } "
           "prev_kv { key: \"k1\" create_revision: 2 mod_revision: 5 version: 3 value: \"d\" lease: 7 } } }");
  CHECK(f.model.lease(7)->keys.empty());
  CHECK_EQ(f.model.lease(8)->keys.count("k1"), 1);
  CHECK_NE(f.run("txn [ k1 lease = seen ] [ put k1 0 ] [ ]").find("succeeded: true"), std::string::npos);
  CHECK(f.model.lease(8)->keys.empty());
}

TEST_CASE("a compaction is refused at or below the one before, and beyond the newest revision") {
  TxnModelFixture f;
  CHECK_FALSE(f.model.compact(5));
  CHECK(f.model.compact(4));
  CHECK_FALSE(f.model.compact(4));
  CHECK_EQ(f.model.compacted(), 4);
}

}  // namespace sim::etcd
