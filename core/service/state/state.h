// core/service/state/state.h: the replicated state of a service, in whichever store is current, and the one way to commit a change of it.
//
// Every result here is the same on all members that have applied the same entries.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/state/store_switch.h"
#include "core/service/state/change_history.h"
#include "core/service/state/crash_tables.h"
#include "core/service/state/earlier/earlier_rules.h"
#include "core/service/state/observers.h"
#include "core/service/state/store.h"

namespace service::inline lockstep_internal {

// Called from within the machine, which is not reentrant.
class MachineListener {
 public:
  virtual void on_changed(TableId table, std::string_view key, bool is_put) = 0;
  virtual void on_notified(const std::string& condition) = 0;
  // The session has executed a write, or has ended. The ID of an idempotency key counts as a session (Command::retry_id).
  virtual void on_session_changed(std::uint64_t session) = 0;
  virtual void on_applied() = 0;
  // Any handler may now have another result: a snapshot was installed, or the version has risen.
  virtual void on_all_changed() = 0;

 protected:
  ~MachineListener() = default;
};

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

  const Limits& limits() const { return limits_; }

  // This build's.
  const Schema& schema() const { return schema_; }
  const lockstep::detail::Definition& definition() const { return schema_.definition(); }
  const StoredSchema& declared_schema() const { return declared_; }

  Store& store() { return static_cast<Store&>(stores_.current()); }
  const Store& store() const { return static_cast<const Store&>(stores_.current()); }
  Header& header() { return store().header(); }
  const Header& header() const { return store().header(); }
  Tables& tables() { return store().tables(); }
  const Tables& tables() const { return store().tables(); }
  CrashTables crash_tables() const { return {schema_, tables()}; }

  // The rules of the current feature level, or null if they are today's.
  const EarlierRules* earlier() const { return EarlierRules::at(store().members().level()); }
  bool has_alarm(etcdserverpb::AlarmType type) const { return store().alarms().is_active(type); }
  // Some member has begun to serve clients.
  bool is_founded() const { return store().members().is_founded(); }
  // The stored schema, if all members follow it. A cluster that 0.5.0 has restored has one before it has the feature level.
  const StoredSchema* binding_schema() const { return follows_schema() ? store().stored_schema() : nullptr; }
  bool follows_schema() const { return earlier() == nullptr || earlier()->follows_schema(); }
  bool is_dropped(std::string_view table) const;
  bool is_retired(std::string_view method) const;
  // The cluster has reached the migration's version, and not its end.
  bool has_effect(const lockstep::detail::MigrationDefinition& migration) const;
  // Gives each migration the options that its handlers must follow now.
  void set_migration_options() const;
  // The indexes and the migrations that have begun, but are not complete.
  std::vector<Fill> incomplete_fills() const;

  // Makes the changes of the open transaction final. `method` is for the history.
  void commit(std::uint16_t method);
  ChangeHistory& history() { return history_; }
  const ChangeHistory& history() const { return history_; }

  // The listener may be null, and the observers empty.
  void set_listener(MachineListener* listener) { listener_ = listener; }
  MachineListener* listener() const { return listener_; }
  void set_change_observer(ChangeObserver on_change) { on_change_ = std::move(on_change); }
  void set_key_observer(std::function<void(TableId, std::string_view key)> on_key) { on_key_ = std::move(on_key); }

 private:
  void on_key_changed(std::string_view row_key, std::optional<std::string_view> value);

  const Schema& schema_;
  const StoredSchema declared_;
  node::StoreSwitch& stores_;
  const Limits limits_;
  ChangeHistory history_{limits_};
  MachineListener* listener_ = nullptr;
  ChangeObserver on_change_;
  std::function<void(TableId, std::string_view key)> on_key_;
};

}  // namespace service
