#include "core/etcd/txn_decoder.h"

#include <google/protobuf/io/coded_stream.h>

#include <optional>

#include "core/base/assert.h"
#include "core/base/proto_wire.h"
#include "core/base/varint.h"
#include "core/node/parse.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

namespace {

struct Field {
  std::uint64_t number = 0;
  bool is_nested = false;  // a nested transaction or operation
  std::string_view payload = {};
};

// Removes the next field from `in`. Returns nullopt at the end, or at a field that must be left to protobuf.
std::optional<Field> take_field(std::string_view& in, bool is_in_txn) {
  std::string_view rest = in;
  const std::optional<std::uint64_t> tag = base::take_varint(rest);
  if (!tag) return std::nullopt;
  Field field{*tag >> 3U};
  switch (*tag & 7U) {
    case base::wire::kVarint:
      if (!base::take_varint(rest)) return std::nullopt;
      break;
    case base::wire::kBytes: {
      const std::optional<std::string_view> payload = base::wire::take_bytes(rest);
      if (!payload) return std::nullopt;
      const bool is_branch = field.number == TxnRequest::kSuccessFieldNumber || field.number == TxnRequest::kFailureFieldNumber;
      field.is_nested = is_in_txn ? is_branch : field.number == RequestOp::kRequestTxnFieldNumber;
      field.payload = *payload;
      break;
    }
    default: return std::nullopt;
  }
  in = rest;
  return field;
}

}  // namespace

bool TxnDecoder::is_large(std::string_view bytes, std::uint64_t few_fields) {
  struct Message {
    std::string_view rest;
    bool is_txn;
  };
  if (bytes.size() < few_fields) return false;
  std::vector<Message> open = {{bytes, true}};
  std::uint64_t fields = 0;
  while (!open.empty()) {
    const bool is_txn = open.back().is_txn;
    const std::optional<Field> field = take_field(open.back().rest, is_txn);
    if (!field) {
      open.pop_back();
      continue;
    }
    if (++fields > few_fields) return true;
    if (field->is_nested) open.push_back({field->payload, !is_txn});
  }
  return false;
}

void TxnDecoder::begin(std::string_view bytes, TxnRequest& request) { levels_.assign(1, {bytes, &request, nullptr}); }

TxnDecoder::Outcome TxnDecoder::run(const io::Slice& slice, io::Budget& budget) {
  do {
    budget.pay(io::Work::piece_parsed);
    if (!step()) return Outcome::malformed;
  } while (!levels_.empty() && !slice.is_over());
  return levels_.empty() ? Outcome::whole : Outcome::more;
}

// Parses a piece, enters a message or leaves one. Returns false if the input is malformed.
bool TxnDecoder::step() {
  Level& level = levels_.back();
  if (level.rest.empty()) {
    levels_.pop_back();
    return true;
  }
  const std::string_view before = level.rest;
  while (before.size() - level.rest.size() < piece_bytes_) {
    std::string_view rest = level.rest;
    const std::optional<Field> field = take_field(rest, level.txn != nullptr);
    if (!field) {  // a protobuf group, which no client sends, or malformed input
      level.rest = {};
      break;
    }
    if (field->is_nested && field->payload.size() > piece_bytes_) {
      if (level.rest.size() < before.size()) break;  // parse the preceding fields first
      if (levels_.size() > static_cast<std::size_t>(node::kTxnDepthMax)) return false;
      level.rest = rest;
      Level next{field->payload, nullptr, nullptr};
      if (level.txn != nullptr) {
        next.operation = field->number == TxnRequest::kSuccessFieldNumber ? level.txn->add_success() : level.txn->add_failure();
      } else {
        next.txn = level.operation->mutable_request_txn();
      }
      levels_.push_back(next);
      return true;
    }
    level.rest = rest;
    if (rest.empty()) break;
  }
  return merge(level, before.substr(0, before.size() - level.rest.size()));
}

bool TxnDecoder::merge(const Level& level, std::string_view fields) const {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(fields.data()), static_cast<int>(fields.size()));
  in.SetRecursionLimit(node::kTxnDepthMax + 1 - static_cast<int>(levels_.size()));
  google::protobuf::Message& message = level.txn != nullptr ? static_cast<google::protobuf::Message&>(*level.txn) : *level.operation;
  return message.MergePartialFromCodedStream(&in) && in.ConsumedEntireMessage();
}

}  // namespace etcd
