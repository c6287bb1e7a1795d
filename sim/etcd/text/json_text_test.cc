#include "sim/etcd/text/json_text.h"

#include <doctest/doctest.h>

#include <set>

#include "core/api/kv.pb.h"
#include "core/node/gateway/json.h"

namespace sim::etcd {

TEST_CASE("all spellings of a request differ, and the server parses them identically") {
  etcdserverpb::RangeRequest range;
  range.set_key("\xfb\xff");
  range.set_range_end("1234");
  range.set_limit(120);
  range.set_revision(8);
  range.set_min_mod_revision(INT64_MAX - 1);
  range.set_sort_order(etcdserverpb::RangeRequest::DESCEND);
  const google::protobuf::Descriptor& type = *method_at("/etcdserverpb.KV/Range").input_type();
  std::set<std::string> texts;
  for (unsigned spelling = 0; spelling < kJsonSpellings; ++spelling) {
    const std::string json = to_json_text(type, range.SerializeAsString(), spelling);
    CAPTURE(json);
    texts.insert(json);
    etcdserverpb::RangeRequest read;
    REQUIRE(read.ParseFromString(node::from_json(type, json).value()));
    CHECK_EQ(read.SerializeAsString(), range.SerializeAsString());
  }
  CHECK_EQ(texts.size(), kJsonSpellings);
  CHECK_EQ(from_json_text(type, to_json_text(type, range.SerializeAsString(), 0)), range.SerializeAsString());
  CHECK_FALSE(from_json_text(type, R"({"limit":"many"})"));
}

}  // namespace sim::etcd
