#include "sim/etcd/scenario/describer.h"

#include "sim/etcd/application.h"
#include "sim/etcd/auth/auth_oracle.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/kv/store_oracle.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/etcd/lease/lock_oracle.h"
#include "sim/etcd/lease/queue_oracle.h"
#include "sim/etcd/text/answer_text.h"
#include "sim/etcd/text/command_text.h"
#include "sim/etcd/watch/watch_oracle.h"
#include "sim/node/scenario/node_run.h"

namespace sim::etcd::inline lockstep_internal {

std::string EtcdDescriber::message_words(std::string_view path, bool is_answer, std::string_view message) const {
  return is_answer ? answer_words(path, message) : request_words(path, message);
}

std::string EtcdDescriber::state_words(base::LogIndex applied) const {
  const std::optional<ModelPosition> position = oracle_.position(applied);
  if (!position) return {};  // not committed yet
  std::string out = "revision " + std::to_string(position->revision);
  if (position->compacted >= 0) out += ", compacted up to " + std::to_string(position->compacted);
  const std::size_t leases = oracle_.leases().count(applied);
  if (leases > 0) out += ", " + std::to_string(leases) + (leases == 1 ? " lease" : " leases");
  return out;
}

std::string EtcdDescriber::entry_words(base::LogIndex index) const {
  const ToldCommand* const command = oracle_.command_at(index);
  return command == nullptr ? std::string() : command_words({command->kind, command->message}, command->keys);
}

std::string_view EtcdDescriber::promise(std::string_view oracle) const {
  if (oracle == KvOracle::kName) {
    return "every response matches a single store that executes one request at a time, and no acknowledged result is ever undone";
  }
  if (oracle == WatchOracle::kName) {
    return "a watcher receives every matching event exactly once, in order and in whole revisions, or else a compaction error";
  }
  if (oracle == LeaseOracle::kName) {
    return "a lease lasts for its TTL after each grant or renewal, even across leader changes, and soon after that expires with its keys";
  }
  if (oracle == LockOracle::kName)
    return "a lock has at most one owner, provided that each owner holds it only while its lease is certain to be valid";
  if (oracle == QueueOracle::kName) return "responses of the Lock and Election services match the log at the revision that they report";
  if (oracle == AuthOracle::kName) {
    return "a request is allowed exactly when its user has permission, and each denial gives the correct reason";
  }
  if (oracle == MisuseClients::kName) return "a request that violates gRPC, HTTP or JSON rules gets the error that those rules specify";
  if (oracle == StoredRows::kName) return "the store on a member's disk contains exactly the rows that the log produced";
  if (application_ != nullptr && oracle == application_->name) return application_->promise;
  return node_promise(oracle);
}

}  // namespace sim::etcd
