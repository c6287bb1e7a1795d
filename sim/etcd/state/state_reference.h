// sim/etcd/state/state_reference.h: what etcd's state machine must respond to a log entry, by the models that the oracles use.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/etcd/command.h"
#include "sim/etcd/model/lease_log.h"
#include "sim/etcd/model/model.h"
#include "sim/etcd/model/user_log.h"
#include "sim/node/quota/alarm_log.h"

namespace sim::etcd::inline lockstep_internal {

struct StateEntry {
  ::etcd::CommandKind kind = ::etcd::CommandKind::put;
  std::string message;
  std::string user;
  std::uint64_t auth_revision = 0;
};

struct ExpectedResponse {
  std::vector<::etcd::ErrorId> errors;  // any one of them; empty: success
  std::string message;                  // the response to a put, a delete or a transaction, as comparable() gives it
};

struct StateReference {
  Model model;
  LeaseLog leases;
  UserLog users;
  AlarmLog alarms;
  base::LogIndex index;

  ExpectedResponse apply(const StateEntry& entry);
};

// The text of a response without the member's IDs and term. Empty for the kinds that ExpectedResponse has no message for.
std::string comparable(::etcd::CommandKind kind, const std::string& response);

}  // namespace sim::etcd
