#include "sim/etcd/kv/stream_response.h"

#include <doctest/doctest.h>

#include <vector>

namespace sim::etcd {

TEST_CASE("the last keys of a stream arrive in the same message as its totals") {  // behaviour reference §2.2
  // Each message is written as its number of keys. `+` marks one that has the header, `more` and `count`.
  struct Case {
    std::vector<std::string_view> messages;
    bool is_right;
  };
  const Case cases[] = {
      {{"2+"}, true},       {{"0+"}, true},       {{"2", "1+"}, true},   {{"2", "2", "2+"}, true},
      {{"2", "0+"}, false}, {{"0", "2+"}, false}, {{"2+", "0+"}, false}, {{"2+", "2"}, false},
  };
  for (const Case& c : cases) {
    StreamResponse answer;
    std::string wrong;
    for (const std::string_view text : c.messages) {
      CAPTURE(text);
      etcdserverpb::RangeStreamResponse message;
      etcdserverpb::RangeResponse& range = *message.mutable_range_response();
      for (int i = 0; i < text[0] - '0'; ++i) range.add_kvs()->set_key("k");
      if (text.ends_with('+')) range.mutable_header()->set_revision(7);
      if (wrong.empty()) wrong = answer.add(message.SerializeAsString());
    }
    CHECK_EQ(wrong.empty(), c.is_right);
  }
}

}  // namespace sim::etcd
