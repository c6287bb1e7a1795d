// sim/etcd/kv/stream_response.h: the messages of one RangeStream, put together (behaviour reference §2.2).
//
// Every message holds keys. The last one, and no other, also has header, `more` and `count`; it may be without keys only if it is the only
// one: stock clients assert that no message is empty, and take what they have for the whole answer. Merged they are the answer of a Range.
#pragma once

#include <string>
#include <string_view>

#include "core/api/kv.pb.h"

namespace sim::etcd {

class StreamResponse {
 public:
  // What is wrong with it, or empty.
  std::string add(std::string_view message);
  bool is_whole() const { return merged_.has_header(); }
  const etcdserverpb::RangeResponse& merged() const { return merged_; }
  // Only the keys of such a stream are sorted by a target. Those of several messages come in their own order.
  bool is_one_message() const { return is_whole() && count_ == 1; }

 private:
  etcdserverpb::RangeResponse merged_;
  unsigned count_ = 0;  // of messages
};

}  // namespace sim::etcd
