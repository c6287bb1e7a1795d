// core/service/state/machine.h: a service as a node's state machine.
//
//   the leader     a command -> LeaderEvaluator -> Executor -> the log
//   every member   the log -> OutcomeApplier
//
// Below feature level 23 the log has only the command. Each member then passes it to the Executor, and applies that outcome at once.
//
// Invariants between two entries (invariants.h has those of the rows):
//   - No transaction is open.
//   - The applied state depends only on the committed entries, and on the amendments of those below feature level 23.
//   - Every member applies every outcome. Behind the switch to outcomes, a command without one is *void*, and changes nothing.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/state/machine.h"
#include "core/replica/amendments.h"
#include "core/service/state/kept_indexes.h"
#include "core/service/state/leader_evaluator.h"
#include "core/service/state/outcome_applier.h"
#include "core/service/state/table_dropper.h"

namespace service::inline lockstep_internal {

class Machine final : public node::Machine, private replica::ApplyGate {
 public:
  // `schema` outlives it.
  Machine(const io::World& world, sqlite::BackendOptions options, const Schema& schema, node::Level understood, std::string_view build,
          const Limits& limits, base::Duration election_timeout);

  State& state() { return state_; }
  const State& state() const { return state_; }
  Store& store() { return static_cast<Store&>(stores_.current()); }
  const Store& store() const { return static_cast<const Store&>(stores_.current()); }
  OutcomeApplier& applier() { return applier_; }
  OwnCrashes& own_crashes() { return own_crashes_; }
  const OwnCrashes& own_crashes() const { return own_crashes_; }
  // A hash of this member's build.
  std::uint64_t build() const { return own_crashes_.build(); }
  const CrashCounter& crashes() const { return crashes_; }
  BuildCheck& build_check() { return build_check_; }
  const BuildCheck& build_check() const { return build_check_; }
  KeptIndexCheck& kept_indexes() { return kept_indexes_; }
  const KeptIndexCheck& kept_indexes() const { return kept_indexes_; }
  HandlerRunner& handlers() { return handlers_; }
  Calls& calls() { return calls_; }
  Executor& executor() { return executor_; }
  const Scheduler& work() const { return work_; }
  const VersionKeeper& versions() const { return versions_; }

  // What most callers need of the applied state.
  const Schema& schema() const { return state_.schema(); }
  const StoredSchema& declared_schema() const { return state_.declared_schema(); }
  const StoredSchema* stored_schema() const { return store().stored_schema(); }
  const Header& header() const { return store().header(); }
  const Tables& tables() const { return store().tables(); }
  CrashTables crash_tables() const { return state_.crash_tables(); }
  bool is_founded() const { return state_.is_founded(); }
  bool is_dropped(std::string_view table) const { return state_.is_dropped(table); }
  // A view is valid until the next call. An error is the disk's, and the member must stop.
  base::Result<std::optional<std::string_view>> row(TableId table, std::string_view key) { return store().tables().get(table, key); }

  // Call it after each run that had `fetch`. Returns true if that run was abandoned, and its rows are being fetched.
  bool fetch_cold_rows(RowFetch& fetch);
  bool is_switching_stores() const { return stores_.is_switching(); }

  // The hash of this build's schema, in today's format or in that of a stored one.
  std::uint64_t declared_hash() const { return declared_hash_; }
  std::uint64_t declared_hash(SchemaFormat format) const { return format == SchemaFormat::first ? first_format_hash_ : declared_hash_; }
  // This build has passed all checks against the member's data so far.
  bool has_accepted_build() const { return build_check_.has_passed() && versions_.too_old_version() == 0; }
  // It may evaluate commands, as far as its build is concerned.
  bool has_fit_build() { return evaluator_.has_fit_build(); }
  // Below feature level 23, the handlers of this term's entries write their log lines and metrics on this member. A term has one leader, and
  // a restarted member leads no old term, so each entry is reported at most once.
  void set_led_term(base::Term term) { led_term_ = term; }
  // That visits all timers after each entry, so only simulations can afford it.
  void check_invariants_always();
  // Returns the entry that this build would make of a command, for the next place in the log and with the command's own stamp. It changes
  // nothing. An error is the disk's. Requires: no outcome is pending; the command is a service's, with or without an outcome.
  base::Result<std::string> evaluate_aside(const replica::Command& command);

  // node::Machine
  std::string_view name_of_command(std::uint8_t kind) const override;
  std::uint64_t key_count() const override { return tables().row_count(); }
  std::uint64_t key_memory_bytes() const override { return tables().key_memory_bytes() + store().key_index().memory_bytes(); }
  std::uint64_t expiring_bytes() const override { return store().key_index().row_bytes(header().now); }
  bool tracks_resumptions() const override { return true; }
  base::Result<std::optional<node::ErrorId>> check_read() override;
  std::map<base::LogIndex, base::Hash128> reported_hashes() const override;

  // replica::StateMachine
  bool withholds_changes() const override { return build_check_.is_replaying(); }
  bool is_applicable(std::string_view command) const override;
  replica::Evaluator* evaluator() override { return &evaluator_; }
  replica::ApplyGate* apply_gate() override { return this; }
  base::Result<replica::Effect> apply(const replica::Command& command, std::string* response) override;
  bool is_within_entry() const override { return dropper_.has_value(); }
  base::Result<replica::Effect> go_on(std::string* response) override;
  replica::Effect apply_empty(base::EntryId id) override;

 private:
  std::unique_ptr<node::Store> make_store() override;
  void on_store_replaced() override;

  // replica::ApplyGate
  std::optional<base::LogIndex> amended_entry(std::string_view command) const override { return AmendedSteps::amended_entry(command); }
  base::Result<bool> admit(const Request& request) override;
  bool accepts_snapshot() override;

  base::Result<replica::Effect> end_command(std::string* response);
  base::Status apply_for_node(const replica::Command& logged);
  void resume_if_told(std::string_view level_request);
  base::Status apply_logged(const replica::Command& logged);
  base::Status evaluate_and_apply(const replica::Command& logged);
  base::Status apply_outcome(base::EntryId id, const Command* command, const LoggedOutcome& outcome, bool is_from_leader);
  void drop_pending();

  State state_;
  const std::uint64_t declared_hash_;
  const std::uint64_t first_format_hash_;
  const node::Level understood_;
  OwnCrashes own_crashes_;
  AmendedSteps amended_;
  BuildCheck build_check_;
  OutcomeApplier applier_{schema(), world_.loop.budget(), build()};
  CrashCounter crashes_{state_, own_crashes_, amended_};
  HandlerRunner handlers_;
  Calls calls_{world_, state_, handlers_};
  Scheduler work_{world_, state_, handlers_, crashes_};
  VersionKeeper versions_{state_, handlers_, work_, build_check_};
  Executor executor_{state_, handlers_, crashes_, calls_, work_, versions_, build()};
  LeaderEvaluator evaluator_{world_, *this, executor_};
  KeptIndexCheck kept_indexes_{world_.loop.budget(), state_, applier_, handlers_, crashes_};

  std::optional<TableDropper> dropper_;  // while its entry is being applied
  base::Term led_term_;
  bool has_applied_command_ = false;  // in this process
  bool checks_invariants_ = false;
  std::string made_here_;    // the outcome or the answer of the entry that is being applied, unless the log has it
  std::string_view answer_;  // of that entry, encoded
};

}  // namespace service
