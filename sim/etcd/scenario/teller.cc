#include "sim/etcd/scenario/teller.h"

#include "sim/etcd/application/application.h"
#include "sim/etcd/auth/auth_oracle.h"
#include "sim/etcd/backup/backup_oracle.h"
#include "sim/etcd/checks/check_oracle.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/checks/status_oracle.h"
#include "sim/etcd/kv/store_oracle.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/etcd/lease/lock_oracle.h"
#include "sim/etcd/lease/queue_oracle.h"
#include "sim/etcd/metrics/metrics_oracle.h"
#include "sim/etcd/quota/alarm_oracle.h"
#include "sim/etcd/scenario/recorded_process.h"
#include "sim/etcd/text/answer_text.h"
#include "sim/etcd/text/command_text.h"
#include "sim/etcd/watch/watch_oracle.h"

namespace sim::etcd {

std::string EtcdTeller::message_words(std::string_view path, bool is_answer, std::string_view message) const {
  return is_answer ? answer_words(path, message) : request_words(path, message);
}

std::string EtcdTeller::state_words(base::LogIndex applied) const {
  const std::optional<ModelPosition> position = oracle_.position(applied);
  if (!position) return {};  // nobody has committed it
  std::string out = "revision " + std::to_string(position->revision);
  if (position->compacted >= 0) out += ", compacted up to " + std::to_string(position->compacted);
  const std::size_t leases = oracle_.leases().count(applied);
  if (leases > 0) out += ", " + std::to_string(leases) + (leases == 1 ? " lease" : " leases");
  return out;
}

std::string EtcdTeller::entry_words(base::LogIndex index) const {
  const ToldCommand* const command = oracle_.command_at(index);
  return command == nullptr ? std::string() : command_words({command->kind, command->message}, command->keys);
}

std::string_view EtcdTeller::promise(std::string_view oracle) const {
  if (oracle == KvOracle::kName) {
    return "every answer is what one single store would give that does one thing after the other, and nothing that anybody was told is ever taken back";
  }
  if (oracle == WatchOracle::kName) {
    return "a watcher is told every change that it asked for, once, in order and whole, or that history is gone";
  }
  if (oracle == LeaseOracle::kName) {
    return "a lease lasts for its time since it was granted or renewed, whoever leads meanwhile, and ends soon after that, with all that hangs on it";
  }
  if (oracle == LockOracle::kName)
    return "a lock has one owner at a time, as long as each owns it no longer than its lease is sure to stand";
  if (oracle == QueueOracle::kName)
    return "whoever asks the services Lock and Election is told what the log says at the revision that they name";
  if (oracle == AuthOracle::kName) {
    return "nobody reads, writes or changes what he may not, whoever may is let do it, and each refusal says why";
  }
  if (oracle == BackupOracle::kName) return "a backup is whole, and has what the log had made up to the entry that it names";
  if (oracle == CheckOracle::kName) {
    return "a member is called corrupt if its files have changed behind its back, and only then, and a cluster goes back to the version before when it is told to";
  }
  if (oracle == AlarmOracle::kName)
    return "an alarm is active as long as the log says so, everybody is told of it, and none comes without a reason";
  if (oracle == RecordedProcess::kName) return "a member does what its world tells it, and nothing else has a say in that";
  if (oracle == MetricsOracle::kName)
    return "what a member counts and measures can be true: what only grows never goes back, and the log knows its figures";
  if (oracle == MisuseClients::kName)
    return "a request that breaks the rules of gRPC, HTTP or JSON gets the one answer that these rules give it";
  if (oracle == StatusOracle::kName) return "a member's status is what the log says of the entry that the member has applied last";
  if (oracle == StoredRows::kName) return "what a member leaves on its disk is what the log made, no more and no less";
  if (application_ != nullptr && oracle == application_->name) return application_->promise;
  return {};
}

}  // namespace sim::etcd
