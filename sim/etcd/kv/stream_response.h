// sim/etcd/kv/stream_response.h: checks and merges the messages of one RangeStream (behaviour reference §2.2).
//
// Every message holds keys. Only the last one has the header, `more` and `count`, and it may lack keys only if it is the only message.
// Standard clients assert that no message is empty, and treat what they received as the whole response. The merged messages equal a Range
// response.
#pragma once

#include <string>
#include <string_view>

#include "core/api/kv.pb.h"

namespace sim::etcd::inline lockstep_internal {

class StreamResponse {
 public:
  // Returns what is wrong with the message, or an empty string.
  std::string add(std::string_view message);
  bool is_whole() const { return merged_.has_header(); }
  const etcdserverpb::RangeResponse& merged() const { return merged_; }
  // Only a stream of one message is sorted by the sort target. A stream of several messages arrives in key order.
  bool is_one_message() const { return is_whole() && count_ == 1; }

 private:
  etcdserverpb::RangeResponse merged_;
  unsigned count_ = 0;  // of messages
};

}  // namespace sim::etcd
