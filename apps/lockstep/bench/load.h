// apps/lockstep/bench/load.h: what the operations of a load are, and what their answers say.
//
// Operation number N of a load is the same whichever server it goes to, and whichever client sends it; only a transaction
// depends on what was answered before.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/bench/options.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"

namespace lockstep {

enum class OperationKind : std::uint8_t { put, range, txn, grant, revoke };

struct Operation {
  OperationKind kind = OperationKind::put;
  std::uint64_t key = 0;  // its number, below LoadOptions::key_space
};

// What answers held besides their status.
struct AnswerCounts {
  std::uint64_t found_nothing = 0;  // ranges of a key that is not there
  std::uint64_t other_branch = 0;   // transactions whose condition did not hold
  std::uint64_t malformed = 0;      // bytes that are no answer of this call
};

class Load {
 public:
  explicit Load(const LoadOptions& options);

  Operation operation(std::uint64_t number) const;
  // How every key is written beforehand: a transaction also learns what is there.
  OperationKind fill_kind() const { return options_.kind == LoadKind::txn ? OperationKind::txn : OperationKind::put; }
  // The path of the call, and the request, which is valid until the next call.
  static std::string_view path(OperationKind kind);
  std::string_view encode(const Operation& operation, std::uint64_t number);
  void on_answer(const Operation& operation, std::string_view answer);

  std::uint64_t key_count() const { return options_.key_space; }
  std::string key(std::uint64_t number) const;
  // The lease of that key, as the server has called it. Requires: it was granted.
  std::int64_t lease(std::uint64_t number) const { return known_[number]; }
  const AnswerCounts& counts() const { return counts_; }
  void clear_counts() { counts_ = {}; }

 private:
  std::string_view value(std::uint64_t number) const;

  const LoadOptions options_;
  std::string values_;  // every value is a piece of it
  std::vector<std::int64_t> known_;  // of each key: with txn its mod revision as last seen, with lease its lease; 0: there is none
  AnswerCounts counts_;
  etcdserverpb::PutRequest put_;
  etcdserverpb::RangeRequest range_;
  etcdserverpb::TxnRequest txn_;
  etcdserverpb::LeaseGrantRequest grant_;
  etcdserverpb::LeaseRevokeRequest revoke_;
  etcdserverpb::RangeResponse range_answer_;
  etcdserverpb::TxnResponse txn_answer_;
  etcdserverpb::LeaseGrantResponse grant_answer_;
  std::string request_;
};

}  // namespace lockstep
