// core/etcd/txn_decoder.h: a transaction with very many operations from its bytes, over as many turns as it takes.
//
// A transaction may have others in it, and so a hundred thousand operations in a megabyte. Neighbours in the bytes of a message may be parsed one
// after the other (Protocol Buffers, "Encoding": last one wins, and repeated fields go on). So small pieces are left to protobuf, some at a time,
// and only what is too large for that is entered.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/etcd/limits.h"
#include "io/slice.h"

namespace etcd {

class TxnDecoder {
 public:
  enum class Outcome : std::uint8_t { more, whole, malformed };

  explicit TxnDecoder(std::uint64_t piece_bytes = Limits().large_txn_piece_bytes) : piece_bytes_(piece_bytes) {}

  // Too large for parse(), which does it in one go. Looks at no more than `few_fields`.
  static bool is_large(std::string_view bytes, std::uint64_t few_fields = Limits().large_txn_fields);

  // Both outlive the parser's work. Requires: `request` is empty.
  void begin(std::string_view bytes, etcdserverpb::TxnRequest& request);
  // One slice. What it accepts is what parse() accepts.
  Outcome run(const io::Slice& slice, io::Budget& budget);

 private:
  // A message that was entered: one of the two.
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
