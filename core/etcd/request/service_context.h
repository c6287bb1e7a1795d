// core/etcd/request/service_context.h: the node's context, with etcd's types for its configuration, state machine and authenticator.
#pragma once

#include <cstdint>

#include "core/etcd/config.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/state/state_machine.h"
#include "core/node/request/context.h"

namespace etcd::inline lockstep_internal {

struct StandbyLag {
  std::int64_t revisions = 0;
  base::Duration time{};
};

struct ServiceContext : node::Context {
  // `parts` refers to the same configuration and machine.
  ServiceContext(const node::MemberParts& parts, const ServerConfig& its_config, StateMachine& its_machine, Callers& its_callers)
      : node::Context{parts, its_callers}, config(its_config), machine(its_machine), callers(its_callers) {}

  // With a configured source, this is true even before the entry that makes the cluster a standby is applied.
  bool is_standby() const {
    return machine.standby().is_active() || (machine.standby().state().phase() == standby::NONE && !config.standby.source.empty());
  }
  // A standby serves only what may be stale. Before its first copy it does not even know who may read.
  std::optional<ErrorId> refused_by_standby(bool may_be_stale = false) const {
    if (!is_standby()) return std::nullopt;
    if (!may_be_stale) return ErrorId::standby;
    return machine.standby().state().phase() <= standby::COPYING ? std::optional(ErrorId::standby_copying) : std::nullopt;
  }

  const ServerConfig& config;
  StateMachine& machine;
  Callers& callers;
  std::optional<StandbyLag> standby_lag;  // on the leader of a standby
};

// A read that spans several turns fails with this error if a Raft snapshot replaces its store. Clients retry after this error by
// themselves.
inline constexpr ErrorId kStoreReplaced = ErrorId::leader_changed;

// Records per job of a backup or a hash, which takes some tens of milliseconds.
inline std::uint64_t records_at_once(const Tuning& tuning) { return 200 * tuning.range_slice_rows; }

// The most that this member builds for one read-only transaction, or for one revision of a watcher with `prev_kv`: a quarter of its memory
// limit, but no less than a write may return.
std::uint64_t read_response_bytes_max(const ServerConfig& config);

}  // namespace etcd
