#include "sim/etcd/model/validation_model.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace sim::etcd::inline lockstep_internal {

namespace {

namespace api = etcdserverpb;

rpc::Status invalid_argument(const std::string& text) { return {rpc::StatusCode::invalid_argument, "etcdserver: " + text}; }
rpc::Status without_key() { return invalid_argument("key is not provided"); }

Invalid invalid_in_tree(const api::TxnRequest& txn, int room) {
  const int longest = std::max({txn.compare_size(), txn.success_size(), txn.failure_size()});
  if (longest > room) return invalid_argument("too many operations in txn request");
  if (std::ranges::any_of(txn.compare(), [](const api::Compare& one) { return one.key().empty(); })) return without_key();
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const api::RequestOp& one : *branch) {
      Invalid wrong = one.has_request_range()          ? invalid_in(one.request_range())
                      : one.has_request_put()          ? invalid_in(one.request_put())
                      : one.has_request_delete_range() ? invalid_in(one.request_delete_range())
                      : one.has_request_txn()          ? invalid_in_tree(one.request_txn(), room - longest)
                                                       : invalid_argument("key not found");
      if (wrong) return wrong;
    }
  }
  return std::nullopt;
}

// A put or a delete, with its path from the outermost transaction.
struct PlacedWrite {
  struct Step {
    bool is_else = false;
    int place = 0;  // the position in that branch
    friend bool operator==(const Step&, const Step&) = default;
  };
  const api::RequestOp* operation = nullptr;
  std::vector<Step> way;
};

void gather_writes(const api::TxnRequest& txn, const std::vector<PlacedWrite::Step>& above, std::vector<PlacedWrite>& out) {
  for (const bool is_else : {false, true}) {
    const auto& branch = is_else ? txn.failure() : txn.success();
    for (int place = 0; place < branch.size(); ++place) {
      if (branch[place].has_request_range()) continue;
      std::vector<PlacedWrite::Step> way = above;
      way.push_back({is_else, place});
      if (branch[place].has_request_txn()) gather_writes(branch[place].request_txn(), way, out);
      else out.push_back({&branch[place], std::move(way)});
    }
  }
}

// Requires: the two writes are distinct.
bool collides(const PlacedWrite& put, const PlacedWrite& other) {
  const auto [of_put, of_other] = std::ranges::mismatch(put.way, other.way);
  if (of_put->is_else != of_other->is_else) return false;  // only one of them runs
  const std::string& key = put.operation->request_put().key();
  if (other.operation->has_request_put()) return other.operation->request_put().key() == key;
  // The open end counts as the key "\0" here, so such a delete covers nothing.
  const api::DeleteRangeRequest& erase = other.operation->request_delete_range();
  if (erase.range_end().empty() ? key != erase.key() : key < erase.key() || key >= erase.range_end()) return false;
  // Of two nested transactions, the later one may delete what the earlier one put.
  const bool are_both_nested = of_put + 1 != put.way.end() && of_other + 1 != other.way.end();
  return !are_both_nested || of_other->place < of_put->place;
}

}  // namespace

bool has_revision_filter(const api::RangeRequest& range) {
  return range.min_mod_revision() != 0 || range.max_mod_revision() != 0 || range.min_create_revision() != 0 ||
         range.max_create_revision() != 0;
}

Invalid invalid_in(const api::RangeRequest& range) {
  if (range.key().empty()) return without_key();
  const bool is_known =
      api::RangeRequest::SortOrder_IsValid(range.sort_order()) && api::RangeRequest::SortTarget_IsValid(range.sort_target());
  return is_known ? Invalid() : invalid_argument("invalid sort option");
}

Invalid invalid_in(const api::PutRequest& put) {
  if (put.key().empty()) return without_key();
  if (put.ignore_value() && !put.value().empty()) return invalid_argument("value is provided");
  return put.ignore_lease() && put.lease() != 0 ? invalid_argument("lease is provided") : Invalid();
}

Invalid invalid_in(const api::DeleteRangeRequest& erase) { return erase.key().empty() ? without_key() : Invalid(); }

Invalid invalid_in(const api::TxnRequest& txn) {
  if (Invalid wrong = invalid_in_tree(txn, kTxnOperationsMax)) return wrong;
  std::vector<PlacedWrite> writes;
  gather_writes(txn, {}, writes);
  for (const PlacedWrite& put : writes) {
    if (!put.operation->has_request_put()) continue;
    const auto is_in_the_way = [&put](const PlacedWrite& other) { return &other != &put && collides(put, other); };
    if (std::ranges::any_of(writes, is_in_the_way)) return invalid_argument("duplicate key given in txn request");
  }
  return std::nullopt;
}

Invalid invalid_in_stream(const api::RangeRequest& range) {
  if (Invalid wrong = invalid_in(range)) return wrong;
  const auto unsupported = [](const std::string& what) {
    return rpc::Status{rpc::StatusCode::unimplemented, "RangeStream does not support " + what};
  };
  const bool is_by_key = range.sort_order() == api::RangeRequest::ASCEND && range.sort_target() == api::RangeRequest::KEY;
  if (range.sort_order() != api::RangeRequest::NONE && !is_by_key) return unsupported("custom sort orders");
  return has_revision_filter(range) ? unsupported("revision filters") : Invalid();
}

}  // namespace sim::etcd
