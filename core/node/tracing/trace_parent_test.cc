#include "core/node/tracing/trace_parent.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace node {

TEST_CASE("traceparent is parsed as the W3C recommendation specifies") {
  const std::string trace = "4bf92f3577b34da6a3ce929d0e0e4736";
  const std::string span = "00f067aa0ba902b7";
  const auto parent = parse_trace_parent("00-" + trace + "-" + span + "-01");
  REQUIRE(parent);
  CHECK(parent->trace_id == std::string("\x4b\xf9\x2f\x35\x77\xb3\x4d\xa6\xa3\xce\x92\x9d\x0e\x0e\x47\x36", 16));
  CHECK(parent->span_id == std::string("\x00\xf0\x67\xaa\x0b\xa9\x02\xb7", 8));
  CHECK(parent->is_sampled());
  CHECK_FALSE(parse_trace_parent("00-" + trace + "-" + span + "-00")->is_sampled());
  CHECK(parse_trace_parent("01-" + trace + "-" + span + "-01-more")->is_sampled());  // a later version
  const std::string refused[] = {
      "",
      "00",
      "00-" + trace + "-" + span,
      "00-" + trace + "-" + span + "-01-more",
      "00-" + trace + "-" + span + "-04",
      "ff-" + trace + "-" + span + "-01",
      "00-" + trace + "0-" + span + "-01",
      "00-4BF92F3577B34DA6A3CE929D0E0E4736-" + span + "-01",
      "00-" + std::string(32, '0') + "-" + span + "-01",
      "00-" + trace + "-" + std::string(16, '0') + "-01",
      "00-" + trace + "-00f067aa0ba902bg-01",
  };
  for (const std::string& text : refused) {
    CAPTURE(text);
    CHECK_FALSE(parse_trace_parent(text));
  }
}

}  // namespace node
