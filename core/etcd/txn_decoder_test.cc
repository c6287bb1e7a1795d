// Property: decoding in slices gives the same transaction as parse(), and rejects the same inputs.
// Method: random trees of several kilobytes; then the same with bytes cut off, changed and repeated.
#include "core/etcd/txn_decoder.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "core/base/hash.h"
#include "core/node/parse.h"

namespace etcd {
namespace {

using etcdserverpb::TxnRequest;

class RandomTxn {
 public:
  explicit RandomTxn(std::uint64_t seed) : seed_(seed) {}
  std::uint64_t below(std::uint64_t bound) { return base::mix64(seed_, ++draws_) % bound; }

  void fill(TxnRequest& txn, int depth) {
    for (std::uint64_t i = below(4); i > 0; --i) txn.add_compare()->set_key(text());
    for (std::uint64_t i = below(40); i > 0; --i) fill(*txn.add_success(), depth);
    for (std::uint64_t i = below(10); i > 0; --i) fill(*txn.add_failure(), depth);
  }

 private:
  std::string text() { return std::string(below(50) == 0 ? 3'000 : below(20), static_cast<char>('a' + below(26))); }
  void fill(etcdserverpb::RequestOp& operation, int depth) {
    if (depth > 0 && below(5) == 0) return fill(*operation.mutable_request_txn(), depth - 1);
    switch (below(4)) {
      case 0: return operation.mutable_request_range()->set_key(text());
      case 1: return operation.mutable_request_delete_range()->set_key(text());
      case 2: return;  // none at all
      default: operation.mutable_request_put()->set_key(text()); return operation.mutable_request_put()->set_value(text());
    }
  }

  const std::uint64_t seed_;
  std::uint64_t draws_ = 0;
};

// Returns nullopt if the decoder rejects the bytes.
std::optional<std::string> read_in_slices(std::string_view bytes, std::uint64_t steps, int& slices) {
  TxnRequest request;
  TxnDecoder parser;
  parser.begin(bytes, request);
  io::Budget budget;
  for (;;) {
    ++slices;
    switch (parser.run(io::Slice(budget, steps), budget)) {
      case TxnDecoder::Outcome::more: break;
      case TxnDecoder::Outcome::malformed: return std::nullopt;
      case TxnDecoder::Outcome::whole: return request.SerializeAsString();
    }
  }
}
std::optional<std::string> read_at_once(std::string_view bytes) {
  TxnRequest request;
  return node::parse(request, bytes) ? std::optional(request.SerializeAsString()) : std::nullopt;
}

}  // namespace

TEST_CASE("decoding in slices gives the same transaction as decoding in one step") {
  int slices = 0;
  int refused = 0;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    RandomTxn drawn(seed);
    TxnRequest request;
    drawn.fill(request, 2);
    const std::string bytes = request.SerializeAsString();
    CHECK(read_in_slices(bytes, 1 + drawn.below(5), slices) == std::optional(bytes));
    for (int i = 0; i < 20 && !bytes.empty(); ++i) {
      std::string other = bytes;
      const std::size_t at = drawn.below(bytes.size());
      const std::uint64_t kind = drawn.below(3);
      if (kind == 0) other.resize(at);
      if (kind == 1) other[at] = static_cast<char>(drawn.below(256));
      if (kind == 2) other.append(bytes, 0, at);
      const std::optional<std::string> expected = read_at_once(other);
      if (!expected) ++refused;
      REQUIRE(read_in_slices(other, 1 + drawn.below(5), slices) == expected);
    }
  }
  CHECK_GT(slices, 2'000);
  CHECK_GT(refused, 200);
}

TEST_CASE("a transaction is large by its number of operations, not by its bytes") {
  TxnRequest request;
  request.add_success()->mutable_request_put()->set_value(std::string(1'000'000, 'x'));
  CHECK_FALSE(TxnDecoder::is_large(request.SerializeAsString()));
  CHECK_FALSE(TxnDecoder::is_large({}));
  TxnRequest& nested = *request.add_failure()->mutable_request_txn();
  for (int i = 0; i < 240; ++i) nested.add_success()->mutable_request_range();
  CHECK_FALSE(TxnDecoder::is_large(request.SerializeAsString()));
  for (int i = 0; i < 300; ++i) nested.add_failure()->mutable_request_range();
  CHECK(TxnDecoder::is_large(request.SerializeAsString()));
  CHECK_FALSE(TxnDecoder::is_large(std::string(1'000'000, '\xff')));
}

}  // namespace etcd
