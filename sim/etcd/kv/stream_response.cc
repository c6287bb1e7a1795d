#include "sim/etcd/kv/stream_response.h"

namespace sim::etcd {

std::string StreamResponse::add(std::string_view message) {
  etcdserverpb::RangeStreamResponse part;
  if (!part.ParseFromString(std::string(message)) || !part.has_range_response()) return "a message of its stream cannot be read";
  if (is_whole()) return "its stream goes on behind the last message";
  const etcdserverpb::RangeResponse& range = part.range_response();
  if (!range.has_header() && (range.more() || range.count() != 0)) return "a message before the last one already knows the totals";
  if (!range.has_header() && range.kvs().empty()) return "a message before the last one is empty";
  if (range.kvs().empty() && !merged_.kvs().empty()) return "its last message is empty, although keys came before";
  merged_.MergeFrom(range);
  ++count_;
  return {};
}

}  // namespace sim::etcd
