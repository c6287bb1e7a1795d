// core/service/state/machine.h: a service as a node's state machine. It checks each command, and passes it to the part that applies it.
//
//   Calls           writes, sessions and edits
//   Scheduler       timers, tasks, hooks and the results of outboxes
//   VersionKeeper   the version and the stored schema
//   CrashCounter    skips, and the crashes that disable a handler
//
// They run the user's code through the HandlerRunner, change one State, and share nothing else but the EntryContext.
//
// Invariants between two entries (invariants.h has those of the rows):
//   - No transaction is open.
//   - The state depends only on the committed entries, and on the skips that amend them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/state/machine.h"
#include "core/service/crash/gate.h"
#include "core/service/state/calls.h"
#include "core/service/state/kept_indexes.h"
#include "core/service/state/version_keeper.h"

namespace service::inline lockstep_internal {

class Machine final : public node::Machine, private replica::ApplyGate {
 public:
  // `schema` outlives it.
  Machine(const io::World& world, sqlite::BackendOptions options, const Schema& schema, node::Level understood, std::string_view build,
          const Limits& limits);

  State& state() { return state_; }
  const State& state() const { return state_; }
  CrashGate& crash_gate() { return crash_gate_; }
  const CrashGate& crash_gate() const { return crash_gate_; }
  const CrashCounter& crashes() const { return crashes_; }
  BuildCheck& build_check() { return build_check_; }
  const BuildCheck& build_check() const { return build_check_; }
  KeptIndexCheck& kept_indexes() { return kept_indexes_; }
  const KeptIndexCheck& kept_indexes() const { return kept_indexes_; }
  HandlerRunner& handlers() { return handlers_; }
  Calls& calls() { return calls_; }
  const Scheduler& work() const { return work_; }
  const VersionKeeper& versions() const { return versions_; }

  // What most callers need of state().
  const Schema& schema() const { return state_.schema(); }
  const StoredSchema& declared_schema() const { return state_.declared_schema(); }
  const StoredSchema* stored_schema() const { return state_.store().stored_schema(); }
  const Header& header() const { return state_.header(); }
  const Tables& tables() const { return state_.tables(); }
  CrashTables crash_tables() const { return state_.crash_tables(); }
  bool skips_crashes() const { return state_.earlier() == nullptr || state_.earlier()->skips_crashes(); }
  bool is_founded() const { return state_.is_founded(); }
  bool is_dropped(std::string_view table) const { return state_.is_dropped(table); }
  // A view is valid until the next call. An error is the disk's, and the member must stop.
  base::Result<std::optional<std::string_view>> row(TableId table, std::string_view key) { return state_.tables().get(table, key); }

  // The hash of this build's schema, in today's format or in that of a stored one.
  std::uint64_t declared_hash() const { return declared_hash_; }
  std::uint64_t declared_hash(SchemaFormat format) const { return format == SchemaFormat::first ? first_format_hash_ : declared_hash_; }
  // This build has passed all checks against the member's data so far.
  bool has_accepted_build() const { return build_check_.has_passed() && versions_.too_old_version() == 0; }
  std::string recent_changes(base::LogIndex after) const { return state_.history().excerpt(after, applied(), schema(), tables()); }
  // The handlers of this term's entries write their log lines and metrics on this member. A term has one leader, and a restarted member
  // leads no old term, so each entry is reported at most once.
  void set_led_term(base::Term term) { led_term_ = term; }
  // That visits all timers after each entry, so only simulations can afford it.
  void check_invariants_always() { checks_invariants_ = true; }

  // node::Machine
  std::string_view name_of_command(std::uint8_t kind) const override;
  std::uint64_t key_count() const override { return tables().row_count(); }
  std::uint64_t key_memory_bytes() const override { return tables().key_memory_bytes() + state_.store().key_index().memory_bytes(); }
  std::uint64_t expiring_bytes() const override { return state_.store().key_index().row_bytes(header().now); }
  bool tracks_resumptions() const override { return true; }
  base::Result<std::optional<node::ErrorId>> check_read() override;
  std::map<base::LogIndex, base::Hash128> reported_hashes() const override;

  // replica::StateMachine
  bool withholds_changes() const override { return build_check_.is_replaying(); }
  bool is_applicable(std::string_view command) const override;
  bool stamps_commands() const override { return true; }
  void stamp(std::span<char> command) override;
  replica::ApplyGate* apply_gate() override { return this; }
  base::Result<replica::Effect> apply(const replica::Command& command, std::string* response) override;
  replica::Effect apply_empty(base::EntryId id) override;

 private:
  std::unique_ptr<node::Store> make_store() override;
  void on_store_replaced() override;

  // replica::ApplyGate
  std::optional<base::LogIndex> amended_entry(std::string_view command) const override { return crash_gate_.amended_entry(command); }
  base::Result<bool> admit(const Request& request) override;
  bool accepts_snapshot(base::MemberId from) override;

  base::Status check(const std::optional<Command>& command) const;
  base::Status apply_for_node(std::string_view command);
  void resume_if_told(std::string_view level_request);
  base::Status apply_for_service(const replica::Command& logged, bool has_client);
  base::Status execute(EntryContext& entry);

  State state_;
  const std::uint64_t declared_hash_;
  const std::uint64_t first_format_hash_;
  const node::Level understood_;
  CrashGate crash_gate_;
  BuildCheck build_check_;
  CrashCounter crashes_{world_, state_, crash_gate_};
  HandlerRunner handlers_{world_, *this, state_, crash_gate_, crashes_};
  Calls calls_{world_, state_, handlers_};
  Scheduler work_{world_, state_, handlers_, crashes_};
  VersionKeeper versions_{world_, state_, handlers_, work_, build_check_};
  KeptIndexCheck kept_indexes_{world_.loop.budget(), state_, handlers_, crashes_};

  base::Term led_term_;
  bool has_applied_command_ = false;  // in this process
  bool checks_invariants_ = false;
  Answer answer_;  // of the entry that is being applied; its buffer is reused if the client is at another member
};

}  // namespace service
