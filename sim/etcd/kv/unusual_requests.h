// sim/etcd/kv/unusual_requests.h: gives some operations of a workload rare options, or flaws that a member must reject.
//
// This class does not know which requests are valid. model/validation_model.h decides that when they are sent.
#pragma once

#include <cstdint>
#include <string>

#include "io/sim/decisions.h"
#include "sim/etcd/kv/operation.h"

namespace sim::etcd::inline lockstep_internal {

class UnusualRequests {
 public:
  // Draws how unusual this seed's requests are; a third of the seeds have none. The workload uses the keys k0 to k`keys - 1`.
  UnusualRequests(io::sim::Decisions& decisions, std::uint64_t keys);

  // Leaves most operations unchanged, and never changes an operation's kind.
  void vary(std::uint32_t client, std::uint32_t number, KvOperation& operation);

 private:
  std::uint64_t below(std::uint64_t bound);
  bool one_in(std::uint64_t count) { return below(count) == 0; }
  std::string any_key() { return "k" + std::to_string(below(keys_)); }
  void vary_part(KvOperation& operation, bool is_in_txn);
  void vary_read(KvOperation& read, bool is_in_txn);
  void vary_put(KvOperation& put, bool is_in_txn);
  void vary_txn(KvOperation& txn);
  void vary_compare(KvCompare& compare);
  void fill_up(KvOperation& txn);
  KvOperation crowded_txn(int depth);

  io::sim::Decisions& decisions_;
  const std::uint64_t keys_;
  const std::uint64_t per_thousand_;
  // The key of the draws for the current operation.
  std::uint32_t client_ = 0;
  std::uint32_t number_ = 0;
  std::uint32_t count_ = 0;
};

}  // namespace sim::etcd
