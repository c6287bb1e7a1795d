#include "sim/etcd/kv/stream_response.h"

namespace sim::etcd::inline lockstep_internal {

std::string StreamResponse::add(std::string_view message) {
  etcdserverpb::RangeStreamResponse part;
  if (!part.ParseFromString(std::string(message)) || !part.has_range_response()) return "a message of the stream cannot be parsed";
  if (is_whole()) return "the stream continues after its last message";
  const etcdserverpb::RangeResponse& range = part.range_response();
  if (!range.has_header() && (range.more() || range.count() != 0)) return "a message before the last one sets `more` or `count`";
  if (!range.has_header() && range.kvs().empty()) return "a message before the last one is empty";
  if (range.kvs().empty() && !merged_.kvs().empty()) return "the last message is empty, although earlier messages held keys";
  merged_.MergeFrom(range);
  ++count_;
  return {};
}

}  // namespace sim::etcd
