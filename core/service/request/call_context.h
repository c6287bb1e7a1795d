// core/service/request/call_context.h: the node's context, with what all calls of a service share.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/request/context.h"
#include "core/node/request/slice_queue.h"
#include "core/service/batch_limits.h"
#include "core/service/long/long_reads.h"
#include "core/service/protocol.h"
#include "core/service/request/callers.h"
#include "core/service/request/cluster_room.h"
#include "core/service/request/credential_checks.h"
#include "core/service/request/held_calls.h"
#include "core/service/request/known_time.h"
#include "core/service/request/shared_steps.h"
#include "core/service/request/waiters.h"
#include "core/service/state/machine.h"

namespace service::inline lockstep_internal {

struct CallContext : node::Context {
  // `parts` refers to the same machine.
  CallContext(const node::MemberParts& parts, Machine& its_machine, Callers& its_callers, lockstep::ServiceFactory make_service)
      : Context{parts, its_callers}, machine(its_machine), callers(its_callers), long_reads(*this, its_machine, std::move(make_service)) {}

  // Whether this member has had no leader for longer than an election takes.
  bool is_cut_off() const { return leaderless_since && world.clock.now() - *leaderless_since > 3 * config.election_timeout; }

  // Runs a read handler as HandlerRunner::read() does, if this member may serve reads now. Every failure is returned as an answer. Returns
  // nullopt if the handler must run again after `fetch`.
  std::optional<Answer> read(std::size_t method, std::string& request, std::string_view caller, RowFetch& fetch);
  // The status for an error of a long read.
  rpc::Status status_of_long(std::size_t method, Answer error) const;
  // An exception may quote rows that the caller must not read, so only the log gets its text. Requires: answer.quotes_exception().
  void move_exception_text_to_log(std::string_view handler, Answer& answer) const;
  // The error for a method that the cluster does not have yet.
  std::optional<rpc::Status> check_version(const Method& method) const;
  // Whether a command of this size may add to the store now.
  bool allows(Growth growth, std::size_t bytes = 0) const;
  Position position() const { return {machine.members().lineage().id(), machine.applied().value()}; }
  bool has_reached(const Position& seen) const { return position().lineage == seen.lineage && position().index >= seen.index; }
  // After a read index this member has every state of its history that a client can have seen. A position without a lineage may be of any.
  bool is_foreign(const Position& seen) const { return seen.lineage != 0 && !has_reached(seen); }
  // Adds the position of this member's state to the response, if the service has any use for it.
  void send_position(rpc::CallContext& call) const;

  Machine& machine;
  Callers& callers;
  const Limits& limits = machine.state().limits();
  node::SliceQueue slices{loop, io::kTurnShare};  // runs read handlers and trials
  base::Instant suspect_runs_until = {};          // the timeout of a running delivery during which an earlier process has died
  std::optional<base::Instant> leaderless_since = {};
  KnownTime known_time{std::min<base::Duration>(machine.schema().definition().keys.lifetime / 32, std::chrono::seconds(1))};
  Waiters waiters{loop, limits, tuning.held_call_bytes / 2};
  CredentialChecks credentials{world, callers, machine.schema().definition().authenticator.has_value()};
  ClusterRoom disks{*this};
  HeldCalls held{*this, waiters, credentials};
  SharedSteps shared_steps;
  LongReads long_reads;
};

}  // namespace service
