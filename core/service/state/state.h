// core/service/state/state.h: the replicated state of a service, as the running code may see it.
//
// Within an Evaluation, every function here shows the pending state (pending_state.h), and only that can be changed. At any other time they
// show the applied state. So the code that runs handlers needs neither the store nor the applied tables, and must not include them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/state/store_switch.h"
#include "core/service/batch_limits.h"
#include "core/service/state/crash_tables.h"
#include "core/service/state/earlier/earlier_rules.h"
#include "core/service/state/pending_state.h"

namespace service::inline lockstep_internal {

class Store;

// The task that fills an index, or performs a migration (core/service/engine/fill.h).
struct Fill {
  std::string_view name;
  TableId task = 0;
  bool is_migration = false;
  bool is_needed = true;  // false for a copy that this build abandons, for which nothing waits but the readers of its target
};

class State {
 public:
  // `schema` and `stores` outlive it.
  State(const Schema& schema, node::StoreSwitch& stores, const Limits& limits)
      : schema_(schema), declared_(service::declared_schema(schema)), stores_(stores), limits_(limits) {}

  // Its lifetime is the evaluation of one entry. Unless that ends with PendingState::end_entry(), the caller must clear the pending state.
  class Evaluation {
   public:
    explicit Evaluation(State& state);
    ~Evaluation() { state_.pending_ = nullptr; }
    Evaluation(const Evaluation&) = delete;
    Evaluation& operator=(const Evaluation&) = delete;

   private:
    State& state_;
  };

  const Limits& limits() const { return limits_; }

  // This build's.
  const Schema& schema() const { return schema_; }
  const lockstep::detail::Definition& definition() const { return schema_.definition(); }
  const StoredSchema& declared_schema() const { return declared_; }

  const Header& header() const;
  // Outside an evaluation, its changes can only be rolled back.
  Draft& tables() const;
  CrashTables crash_tables() const { return {schema_, tables()}; }
  // Returns null if the state has none, or if a release without schemas has raised the version since.
  const StoredSchema* stored_schema() const { return schema_in_use().stored ? &*schema_in_use().stored : nullptr; }
  // Returns null if the rules of the current feature level check no rows.
  const RowCheck* row_check() const { return follows_schema() ? &schema_in_use().row_check : nullptr; }
  // Returns nullopt if no idempotency key has this ID.
  std::optional<lockstep::Time> expiry_of_key(std::uint64_t id) const;

  // No entry that changes these is ever pending.
  // The rules of the current feature level, or null if they are those since 0.6.0.
  const EarlierRules* earlier() const { return EarlierRules::at(stores_.current().members().level()); }
  // The leader evaluates each command before the log. Otherwise all members do after the commit.
  bool logs_outcomes() const;
  bool has_alarm(etcdserverpb::AlarmType type) const { return stores_.current().alarms().is_active(type); }
  // Some member has begun to serve clients.
  bool is_founded() const { return stores_.current().members().is_founded(); }

  // The stored schema, if all members follow it. A cluster that 0.5.0 has restored has one before it has the feature level.
  const StoredSchema* binding_schema() const { return follows_schema() ? stored_schema() : nullptr; }
  bool follows_schema() const { return earlier() == nullptr || earlier()->follows_schema(); }
  bool is_dropped(std::string_view table) const;
  bool is_retired(std::string_view method) const;
  // The cluster has reached the migration's version, and not its end.
  bool has_effect(const lockstep::detail::MigrationDefinition& migration) const;
  // Gives each migration the options that its handlers must follow now.
  void set_migration_options() const;
  // The indexes and the migrations that have begun, but are not complete.
  std::vector<Fill> incomplete_fills() const;

  // These require an Evaluation.
  PendingState& pending() const;
  Header& changed_header() { return pending().header(); }
  void use_schema(std::optional<StoredSchema> stored);

 private:
  Store& store() const;
  const SchemaInUse& schema_in_use() const;

  const Schema& schema_;
  const StoredSchema declared_;
  node::StoreSwitch& stores_;
  const Limits limits_;
  PendingState* pending_ = nullptr;  // the store's, within an Evaluation
};

}  // namespace service
