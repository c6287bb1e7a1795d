// core/etcd/txn_decoder.h: parses a very large TxnRequest incrementally, over several turns.
//
// With nested transactions, one megabyte can hold 100 000 operations. Adjacent fields of a message can be parsed separately and merged
// (Protocol Buffers, "Encoding": the last value wins, and repeated fields are appended). So the decoder hands small pieces to protobuf, a
// few per slice, and descends only into messages that are too large for one piece.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/etcd/limits.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {

class TxnDecoder {
 public:
  enum class Outcome : std::uint8_t { more, whole, malformed };

  explicit TxnDecoder(std::uint64_t piece_bytes = Limits().large_txn_piece_bytes) : piece_bytes_(piece_bytes) {}

  // Whether the request is too large to parse() in one step. Inspects at most `few_fields` fields.
  static bool is_large(std::string_view bytes, std::uint64_t few_fields = Limits().large_txn_fields);

  // Both arguments must outlive the decoding. Requires: `request` is empty.
  void begin(std::string_view bytes, etcdserverpb::TxnRequest& request);
  // Runs one slice. Accepts exactly the inputs that parse() accepts.
  Outcome run(const io::Slice& slice, io::Budget& budget);

 private:
  // A message that the decoder has descended into. One of the two pointers is set.
  struct Level {
    std::string_view rest;
    etcdserverpb::TxnRequest* txn = nullptr;
    etcdserverpb::RequestOp* operation = nullptr;
  };

  bool step();
  bool merge(const Level& level, std::string_view fields) const;

  const std::uint64_t piece_bytes_;
  std::vector<Level> levels_;
};

}  // namespace etcd
