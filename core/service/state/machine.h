// core/service/state/machine.h: a service as a node's state machine.
//
// machine.cc applies the entries, machine_handlers.cc runs the handlers of calls, machine_work.cc runs all others, and machine_crashes.cc
// keeps those from running that the cluster has skipped or disabled. machine_schema.cc has the rules that depend on the stored schema.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/state/machine.h"
#include "core/service/command.h"
#include "core/service/crash/gate.h"
#include "core/service/state/build_check.h"
#include "core/service/state/change_history.h"
#include "core/service/state/crash_tables.h"
#include "core/service/state/growth.h"
#include "core/service/state/handler_reports.h"
#include "core/service/state/observers.h"
#include "core/service/state/read_set.h"
#include "core/service/state/store.h"
#include "core/service/state/transaction.h"
#include "core/service/state/work_tables.h"

namespace service::inline lockstep_internal {

// An answer (core/node/answer.h) may also begin with one of these bytes.
inline constexpr char kWaitAnswer = '\xff';  // an encoded ReadSet follows
inline constexpr char kSkipAnswer = '\xfe';
inline constexpr char kEndAnswer = '\xfd';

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

class Machine final : public node::Machine, private node::CommitWait, private RowLossListener, private replica::ApplyGate {
 public:
  // `schema` outlives it.
  Machine(const io::World& world, sqlite::BackendOptions options, const Schema& schema, node::Level understood,
          std::string_view build = {});

  void set_listener(MachineListener* listener) { listener_ = listener; }
  // Either may be null.
  void set_observers(std::shared_ptr<HandlerWatch> watch, ChangeObserver on_change);
  const std::shared_ptr<HandlerWatch>& handler_watch() const { return watch_; }
  void set_work_observer(WorkObserver* observer) { work_observer_ = observer; }
  BuildCheck& build_check() { return build_check_; }
  const BuildCheck& build_check() const { return build_check_; }
  CrashGate& crash_gate() { return crash_gate_; }
  CrashTables crash_tables() const { return {schema_, tables()}; }
  WorkTables work_tables() const { return {schema_, tables()}; }
  bool has_work_handler(std::string_view name) const;
  // The cluster has feature level 17.
  bool keeps_work() const;
  // Some member has begun to serve clients.
  bool is_founded() const;
  // No timer, task or outbox may run: a restore holds them, or a new cluster still lacks the rows and indexes of its last version.
  bool holds_work() const { return header().is_held || (keeps_work() && !is_founded()); }
  // A new version would forbid the rollback that may end a CORRUPT alarm.
  bool is_version_frozen() const;
  // Returns false if the handler is disabled, or if this member has died in it and the log does not have that yet.
  bool may_run_outside_log(std::string_view handler, HandlerRole role) const;
  // The handlers of this term's entries write their log lines and metrics on this member. A term has one leader, and a restarted member
  // leads no old term, so each entry is reported at most once.
  void set_led_term(base::Term term) { led_term_ = term; }
  const HandlerReports& reports() const { return reports_; }
  const Schema& schema() const { return schema_; }
  const StoredSchema& declared_schema() const { return declared_; }
  std::uint64_t declared_hash() const { return declared_hash_; }
  // Returns Store::stored_schema() of the current store.
  const StoredSchema* stored_schema() const { return store().stored_schema(); }
  // The cluster has feature level 18.
  bool stores_schema() const;
  bool is_dropped(std::string_view table) const;
  // Returns the version that the state has or would get, if this build's oldest_version() excludes it, and otherwise 0. Unless it is 0, the
  // member applies no command.
  std::uint64_t too_old_version() const;
  // This build has passed all checks against the member's data so far.
  bool has_accepted_build() const { return build_check_.has_passed() && too_old_version() == 0; }
  void report_schema() const;
  const Header& header() const { return store().header(); }
  const Tables& tables() const { return store().tables(); }
  // The timer that a tick would fire first, or the one behind `after`. nullopt if all are parked, or if an alarm keeps them from firing.
  std::optional<Deadline> next_timer(bool may_grow, const Deadline* after = nullptr) const;
  bool still_waits(const Deadline& parked, bool may_grow) const;
  // Returns an empty string unless the handler belongs to timers or tasks.
  std::string timer_key_text(std::string_view handler, std::string_view key) const;
  // The work that the table's timers have taken lately, each. Until one has fired on this member, it is a whole share of a turn.
  base::Duration timer_cost(std::string_view table) const;
  std::string recent_changes(base::LogIndex after) const { return history_.excerpt(after, applied(), schema_, tables()); }

  // Errors of the next five are the disk's, and the member must stop.

  // Runs a read handler, and returns its answer. A cursor also changes `request`.
  base::Result<std::string> read(std::size_t method, std::string& request, std::string_view caller);
  // The encoded ReadSet of the last read(), if that was of a stream.
  std::string last_reads() { return reads_.encode(); }
  // A view is valid until the next call.
  base::Result<std::optional<std::string_view>> row(TableId table, std::string_view key) { return store().tables().get(table, key); }
  struct Trial {
    std::optional<std::string> waits_for;     // an encoded ReadSet
    Growth growth = Growth::none;             // if it was measured
    std::optional<std::string> refusal = {};  // an answer: the call must not reach the log
  };
  // Finds out what a call would do now, and changes nothing.
  base::Result<Trial> try_call(std::string_view command, std::string_view caller, bool measures_growth);
  // Runs a function that may read the tables.
  base::Result<lockstep::detail::Outcome> inspect(const RunningHandler& which, const std::function<void(const lockstep::Read&)>& reader);
  // Returns nullopt if the gauge's function fails.
  base::Result<std::optional<double>> measure(const lockstep::detail::Gauge& gauge);

  // node::Machine
  node::Level level_of_command(std::uint8_t kind) const override;
  std::string_view name_of_command(std::uint8_t kind) const override;
  std::uint64_t key_count() const override { return tables().row_count(); }
  std::uint64_t key_memory_bytes() const override { return tables().key_memory_bytes() + store().key_index().memory_bytes(); }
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
  Store& store() { return static_cast<Store&>(stores_.current()); }
  const Store& store() const { return static_cast<const Store&>(stores_.current()); }
  std::unique_ptr<node::Store> make_store() override {
    return std::make_unique<Store>(world_, options_, *queue_, schema_, build_check_.skipped().schema ? nullptr : &declared_);
  }
  void on_store_replaced() override;
  Transaction begin();

  // replica::ApplyGate
  std::optional<base::LogIndex> amended_entry(std::string_view command) const override { return crash_gate_.amended_entry(command); }
  base::Result<bool> admit(const Request& request) override;
  bool accepts_snapshot(base::MemberId from) override { return crash_gate_.accepts_snapshot(from); }

  // The stored schema, if all members follow it. A restored cluster has one before it has the feature level.
  const StoredSchema* binding_schema() const { return stores_schema() ? stored_schema() : nullptr; }
  bool is_retired(std::string_view method) const;
  bool takes_effect(const StoredSchema& next) const;
  bool sets_too_old_version(const Command& command) const;
  base::Status check_version(const Command& command) const;
  bool store_schema(Transaction& rows, const Command& command);
  base::Status edit(Transaction& rows, const Command& command, std::string_view caller, std::string& answer);

  base::Status apply_for_node(std::string_view command, std::string* response);
  base::Status check(const std::optional<Command>& command) const;
  base::Status check_hooks(const Command& command) const;
  base::Status execute(const Command& command, std::string_view caller, std::string& answer);
  void commit(std::uint16_t method);

  // These leave their last changes in `rows`.
  base::Status call(Transaction& rows, const Command& command, std::string_view caller, std::string& answer);
  base::Status fire_timers(Transaction& rows, const Command& command);
  base::Status fire_timer(Transaction& rows, const Command& command, Deadline timer);
  base::Status set_version(Transaction& rows, const Command& command);
  base::Status take_result(Transaction& rows, const Command& command, std::string& answer);
  base::Status retry_work(Transaction& rows, const Command& command, std::string& answer);
  void discard_work(Transaction& rows, std::uint64_t id, std::string& answer);
  void resume_fill(Transaction& rows, std::string_view task);
  void keep_failed(Transaction& rows, const Work& work, const lockstep::detail::Outcome& outcome, std::uint64_t id);
  base::Status run_method(Transaction& rows, std::size_t method, std::string_view request, lockstep::Write& at, std::string& answer);
  // Runs a handler that no client has called, and logs its failure. Returns whether it has succeeded, failed or must wait.
  base::Result<lockstep::detail::Outcome> run_work(Transaction& rows, const Stamp& stamp, const Work& work);
  // Runs a handler under the watch, unless the cluster has skipped this step. A disabled handler has the outcome `if_disabled`.
  lockstep::detail::Outcome run_watched(RunningHandler which, const std::function<lockstep::detail::Outcome()>& handler,
                                        lockstep::detail::Outcome (*if_disabled)());
  void on_row_lost(const base::Error& error) override;
  void watch_large_write(const CrashRecord& place);
  void on_committed() override;
  bool is_disabled_now(std::string_view handler, HandlerRole role) const;
  bool has_precise_limits() const;
  // Measures how much the open transaction adds. It fails only on a disk error.
  base::Result<Growth> growth();
  // Drops the open transaction if it adds more than `allowed_bytes`, and returns whether it has.
  base::Result<bool> drop_if_growing(std::size_t allowed_bytes);
  Crash crash_now(std::uint64_t role, std::uint64_t request) const;
  base::Status check_skip_was_seen(std::string_view command) const;
  void add_skips(Transaction& rows);
  void count_crash(Transaction& rows, const CrashCommand& command, const Crash& crash);
  void enable(Transaction& rows, std::string_view handler);

  // Fills in `at`, and prepares `effects_` for one handler.
  void describe(lockstep::Write& at, std::string_view caller, const Stamp& stamp);
  void drop_effects();
  void warn_if_slow(std::string_view handler, base::Duration spent_before);

  const Schema& schema_;
  const StoredSchema declared_;
  const std::uint64_t declared_hash_;
  const node::Level understood_;
  MachineListener* listener_ = nullptr;
  std::vector<std::unique_ptr<google::protobuf::Message>> requests_;  // one per method, reused
  lockstep::detail::Effects effects_;                                 // the effects of the running handler
  ReadSet reads_;                                                     // likewise, if it may wait
  HandlerReports reports_;
  base::Term led_term_;
  bool is_entry_reported_ = false;
  std::vector<base::Duration> timer_costs_;  // by table
  std::string unwanted_answer_;
  ChangeHistory history_;
  bool has_history_ = false;
  std::optional<base::Instant> warned_at_;
  std::shared_ptr<HandlerWatch> watch_;
  std::optional<WatchedHandler> watched_;  // the running handler
  ChangeObserver on_change_;
  std::size_t storing_bytes_ = 0;  // the size of the large write that the watch knows; 0: none
  WorkObserver* work_observer_ = nullptr;
  CrashGate crash_gate_;
  BuildCheck build_check_;
  std::uint64_t held_version_ = 0;                      // not 0: the next entry sets this version, which is too old
  const replica::Command* applying_command_ = nullptr;  // null: handlers run outside the log
  std::uint64_t step_ = 0;                              // the position of the running handler in that command
  struct SkippedStep {
    std::string key;  // set for a timer
    Crash crash;
  };
  std::map<std::uint64_t, SkippedStep> skipped_steps_;  // the skipped steps of that command
  bool lacked_memory_ = false;                          // the last handler outside the log
};

}  // namespace service
