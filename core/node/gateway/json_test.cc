#include "core/node/gateway/json.h"

#include <string>

#include <doctest/doctest.h>

#include "core/api/kv.pb.h"

namespace node {
namespace {

TEST_CASE("the same malformed JSON always gets the same error message") {
  const auto error_message = [] {
    const base::Result<std::string> bytes = from_standard_json(*etcdserverpb::RangeRequest::descriptor(), R"({"limit":"many"})");
    REQUIRE_FALSE(bytes.has_value());
    return bytes.error().detail;
  };
  const std::string first = error_message();
  CHECK_NE(first.find("limit"), std::string::npos);
  for (int i = 0; i < 20; ++i) CHECK_EQ(error_message(), first);
}

}  // namespace
}  // namespace node
