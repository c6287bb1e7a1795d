#include "sim/etcd/kv/unusual_requests.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "sim/etcd/model/validation_model.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr std::array<std::uint64_t, 3> kOddPerThousand = {0, 50, 250};
constexpr std::uint64_t kFlawOneIn = 16;  // a flaw hides everything else in its request, so each is rare
constexpr std::uint64_t kCrowdedKeys = 6;

}  // namespace

UnusualRequests::UnusualRequests(io::sim::Decisions& decisions, std::uint64_t keys)
    : decisions_(decisions), keys_(keys), per_thousand_(kOddPerThousand[decisions.below("plan-oddities", {}, kOddPerThousand.size())]) {}

std::uint64_t UnusualRequests::below(std::uint64_t bound) { return decisions_.below("plan-oddity", {client_, number_, count_++}, bound); }

void UnusualRequests::vary(std::uint32_t client, std::uint32_t number, KvOperation& operation) {
  client_ = client;
  number_ = number;
  count_ = 0;
  if (below(1000) >= per_thousand_) return;
  const bool is_txn = operation.kind == OperationKind::txn;
  if (is_txn && one_in(2)) operation = crowded_txn(0);
  else if (is_txn && one_in(8)) fill_up(operation);
  else vary_part(operation, false);
}

void UnusualRequests::vary_part(KvOperation& operation, bool is_in_txn) {
  if (!operation.key.empty() && one_in(2 * kFlawOneIn)) operation.key = kEmptyKeyWord;
  switch (operation.kind) {
    case OperationKind::get:
    case OperationKind::stream: return vary_read(operation, is_in_txn);
    case OperationKind::put: return vary_put(operation, is_in_txn);
    case OperationKind::txn: return vary_txn(operation);
    case OperationKind::hash: operation.is_ahead = true; return;
    case OperationKind::erase:
    case OperationKind::compact:
    case OperationKind::move: return;
  }
}

void UnusualRequests::vary_read(KvOperation& read, bool is_in_txn) {
  const bool is_stream = read.kind == OperationKind::stream;
  if (!is_in_txn && one_in(8)) read.is_ahead = true;
  if (read.range_end.empty() && one_in(2)) read.range_end = std::string(1, '\0');
  if (one_in(3)) {
    read.sort_target = static_cast<int>(below(5));
    read.is_descending = one_in(is_stream ? kFlawOneIn : 3);
    read.is_unordered = !read.is_descending && !one_in(is_stream ? kFlawOneIn : 2);
  }
  for (std::int64_t& bound : read.filters) {
    if (one_in(is_stream ? 2 * kFlawOneIn : 4)) bound = static_cast<std::int64_t>(below(1 + 3 * keys_));
  }
  if (!one_in(kFlawOneIn)) return;
  (is_in_txn && one_in(3) ? read.is_blank : one_in(2) ? read.has_bad_order : read.has_bad_target) = true;
}

void UnusualRequests::vary_put(KvOperation& put, bool is_in_txn) {
  put.keeps_lease = one_in(2);
  if (put.keeps_lease && one_in(kFlawOneIn)) put.lease = 1;
  put.keeps_value = one_in(is_in_txn ? 3 : kFlawOneIn);
  if (put.keeps_value) put.value_bytes = is_in_txn && !one_in(kFlawOneIn) ? 0 : 1;
}

void UnusualRequests::vary_txn(KvOperation& txn) {
  for (KvCompare& compare : txn.compares) vary_compare(compare);
  for (std::vector<KvOperation>* branch : {&txn.success, &txn.failure}) {
    for (KvOperation& one : *branch) {
      if (one_in(2)) vary_part(one, true);
    }
  }
}

void UnusualRequests::vary_compare(KvCompare& compare) {
  if (one_in(kFlawOneIn)) compare.key = kEmptyKeyWord;
  if (one_in(4)) compare.range_end = any_key();
  if (one_in(3)) compare.target = CompareTarget::lease;
  compare.relation = static_cast<CompareRelation>(below(4));
}

// Fills the transaction to the operation limit, or one above it. A nested transaction gets what its parent leaves of the limit.
void UnusualRequests::fill_up(KvOperation& txn) {
  KvOperation read;
  read.key = any_key();
  read.count_only = true;
  const std::size_t all = kTxnOperationsMax + below(2);
  const std::size_t nested = one_in(2) ? 0 : 1 + below(all - 2);
  txn.compares.resize(std::min<std::size_t>(txn.compares.size(), 1));
  txn.failure.clear();
  txn.success.assign(all - nested, read);
  if (nested > 0) {
    KvOperation& inner = txn.success.back();
    inner = {};
    inner.kind = OperationKind::txn;
    (one_in(2) ? inner.success : inner.failure).assign(nested, read);
  }
  if (one_in(2)) std::swap(txn.success, txn.failure);
}

// Puts and deletes on so few keys that about half of these transactions have a collision.
KvOperation UnusualRequests::crowded_txn(int depth) {
  const auto key = [this] { return "k" + std::to_string(below(kCrowdedKeys)); };
  KvOperation txn;
  txn.kind = OperationKind::txn;
  if (one_in(2)) txn.compares.push_back({key(), {}, CompareTarget::version, CompareRelation::greater, 1});
  for (std::vector<KvOperation>* branch : {&txn.success, &txn.failure}) {
    for (std::uint64_t left = below(depth == 0 ? 5 : 3); left > 0; --left) {
      if (depth < 2 && one_in(3)) {
        branch->push_back(crowded_txn(depth + 1));
        continue;
      }
      KvOperation& one = branch->emplace_back();
      one.kind = one_in(2) ? OperationKind::put : OperationKind::erase;
      one.key = key();
      one.keeps_value = one.kind == OperationKind::put && one_in(4);
      if (one.kind == OperationKind::erase && !one_in(3)) one.range_end = one_in(4) ? std::string(1, '\0') : key();
    }
  }
  return txn;
}

}  // namespace sim::etcd
