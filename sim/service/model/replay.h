// sim/service/model/replay.h: applies the committed log to the reference, with a simple implementation of sessions, alarms, the clock, timers
// and crashes.
//
// It shares only the encodings of commands and schemas with core/service. It executes each command itself, also if the entry has an outcome.
// From that it takes only what a leader decides by itself: a refusal for lack of room, or of a command that its build does not know.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/base/log_entry.h"
#include "core/rpc/status.h"
#include "core/service/command.h"
#include "core/service/crash/record.h"
#include "core/service/evolution/stored_schema.h"
#include "sim/node/quota/alarm_log.h"
#include "sim/service/model/call.h"
#include "sim/service/model/reference.h"
#include "sim/service/model/rows.h"

namespace sim::service::inline lockstep_internal {

class Replay {
 public:
  struct Timer {
    std::string table;
    std::string key;
    base::LogIndex since;  // the entry from which the duration counts
    lockstep::Duration duration{};
    lockstep::Time deadline;
    std::string waits_for = {};  // not empty: it is parked

    bool lacks_space() const { return waits_for == "full" || waits_for == "disk"; }
  };
  using Timers = std::map<std::pair<std::string, std::string>, Timer>;  // by table and key

  enum class Fate : std::uint8_t {
    other_entry,
    executed,
    repeated,
    superseded,
    waited,
    without_session,
    refused_by_alarm,
    retired,
    refused_for_key,
    too_old
  };
  struct Result {
    std::string outbox;
    std::string row;
    std::string response;
  };
  // What has become of a hook, a timer, a task's step or an outbox's result.
  struct WorkEvent {
    enum class Kind : std::uint8_t { done, discarded };
    Kind kind = Kind::done;
    std::string handler;
  };
  struct Effect {
    Fate fate = Fate::other_entry;
    std::string_view what = {};  // if it is not a call
    Call call = {};
    Answer answer = {};  // if it was executed, or if its key has decided it
    std::vector<Timer> fired = {};
    std::optional<Result> result = {};
    std::optional<bool> is_edited = {};  // set for an edit: whether it has changed its rows
    bool has_created_row = false;        // by an edit
    std::uint64_t write_count = 0;       // lockstep::Write::index after the entry
    std::vector<WorkEvent> work = {};
    bool has_other_work = false;  // it runs or discards work that is not part of an upgrade
    Changes changes = {};         // covers all tables, also the framework's. Rows of sessions and keys have no values
    std::string problem = {};     // not empty: no correct cluster commits this entry
  };

  // Both references outlive it. With `may_fill_disks`, a leader may refuse any entry that writes a row.
  Replay(const Definition& definition, Reference& reference, bool may_fill_disks)
      : definition_(definition), reference_(reference), may_fill_disks_(may_fill_disks) {}

  // Call it for every entry, in order.
  Effect apply(const base::Entry& entry);

  // The entries that follow are those of a cluster that was restored from the current state, and begins at this feature level. The original
  // cluster may have used any `at.index` up to `used_index`.
  void begin_history(std::uint32_t level, std::uint64_t used_index);

  const Timers& timers() const { return timers_; }
  const AlarmLog& alarms() const { return alarms_; }
  bool has_alarm(etcdserverpb::AlarmType type) const { return alarms_.is_active(type); }
  // The first version of the service that the log has set, and the current one; zero before that.
  std::uint32_t first_version() const { return first_version_; }
  std::uint32_t version() const { return version_; }
  bool allows_keys() const;
  std::uint32_t level() const { return level_; }
  bool is_founded() const { return is_founded_; }
  // A handler is disabled, work has failed, or the filling of an index has crashed.
  bool needs_operator() const;
  bool has_timer_without_space() const;
  const std::optional<::service::StoredSchema>& schema() const { return schema_; }
  // Whether a drop of the version after the current one has work in its way.
  bool does_drop_wait() const { return does_drop_wait(version_ + 1); }
  // A hook, a fill, a migration, or a task that a hook has started, is not done.
  bool has_upgrade_work() const;
  const std::set<std::pair<std::string, std::string>>& begun_tasks() const { return begun_; }
  // The entry that has last dropped a table, while rows of one are left. Otherwise 0.
  base::LogIndex erasing_since() const;
  // The handlers that are disabled, or refuse a request.
  std::vector<std::string> disabled() const;

 private:
  struct Session {
    std::string owner;
    lockstep::Duration timeout{};
    base::LogIndex used_by;
    lockstep::Time used_at;
    std::uint64_t sequence = 0;
  };

  using Role = ::service::HandlerRole;
  struct Crash {
    Role role = Role::unknown;
    std::uint64_t request = 0;
    lockstep::Time at = {};
    std::set<std::string> rows = {};  // their keys
  };

  // A hook, or an outbox's request.
  struct Parked {
    std::string reason;
    std::string response = {};
  };
  using WorkName = std::pair<std::string, std::string>;  // the handler and the key

  // These functions are defined in replay_schema.cc.
  bool does_drop_wait(std::uint64_t version) const;
  bool store_schema(const ::service::Command& command);
  void drop_tables();
  void erase_dropped(const std::string& table);
  void edit(const ::service::Command& command, std::string_view caller);

  // These functions are defined in replay_keys.cc.
  std::optional<Fate> check_key(const ::service::Command& command);
  void store_key(const ::service::CallKey& key, const Execution& execution);
  bool erase_expired_key();
  void on_key_timer();

  // These functions are defined in replay_work.cc.
  bool holds_work() const { return (is_held_ && !holds_only_outboxes_) || !is_founded_; }
  bool still_waits(const Timer& timer, bool may_grow) const;
  void park(Timer timer, std::string reason);
  void set_parked(const WorkName& name, std::optional<Parked> parked);
  void count_error(const WorkName& name, lockstep::Time deadline);
  void forget_crash(const std::string& handler, std::uint64_t id);
  bool has_failed_work(const std::string& handler) const;
  std::optional<WorkName> first_parked_hook() const;
  void start_hook(const std::string& name);
  std::optional<std::string> try_hook(const std::string& name);
  void note_begun_tasks(const Execution& execution);
  void check_overtaking(std::uint32_t version);
  void resume_fill(const std::string& task);
  void retry_parked(std::uint64_t id);
  void discard_parked(std::uint64_t id);
  std::optional<std::pair<WorkName, lockstep::Time>> named_work(std::uint64_t id) const;

  void apply_for_node(std::string_view command);
  void resume(std::uint64_t wall_microseconds);
  void apply_for_service(const ::service::Command& command, std::string_view caller);
  Fate call(const ::service::Command& command);
  void tick(const ::service::Command& command);
  void set_version(const ::service::Command& command);
  void take_result(const ::service::Command& command);
  void apply_crash_command(const ::service::CrashCommand& command);
  void forget_crashes(const std::string& handler);
  bool has_crashed(const std::string& handler, std::uint64_t request) const;
  // The default asks about any role or request.
  bool is_refused(const std::string& handler, Role role = Role::unknown, std::optional<std::uint64_t> request = {}) const;
  bool needs_space(const Execution& execution) const;
  bool has_leader_refused(const rpc::Status& why) const;
  void check_refusal_for_room(const ::service::Command& command);
  bool takes_effect(std::string_view bytes, const ::service::Command& command);
  void count_crash(const ::service::CrashCommand& command, Role role, std::uint64_t request);
  void change_without_handler(const Changes& changes);
  void fire(const Timer& timer, const ::service::Command& tick);
  void unpark_for_disk(std::uint64_t count);
  void record_effects(const Changes& changes);
  void set_timer(const std::string& table, const std::string& key, std::optional<lockstep::Time> deadline);
  void open_session(std::uint64_t id, std::string_view owner, lockstep::Duration timeout);
  void close_session(const std::string& key);
  void set_session_timer(const std::string& key);
  lockstep::Time now() const { return reference_.moment.now; }

  const Definition& definition_;
  Reference& reference_;
  bool may_fill_disks_;
  base::EntryId entry_;                      // the newest
  Effect effect_;                            // the effect of `entry_`
  std::optional<base::Instant> last_stamp_;  // in its term
  std::uint32_t first_version_ = 0;
  std::uint32_t version_ = 0;
  std::uint32_t level_ = 1;
  std::uint64_t lineage_ = 0;
  Timers timers_;
  std::map<std::string, Session> sessions_;  // by encoded ID
  KeyMemory keys_;
  std::set<std::string> used_keys_;  // with their callers and requests, also the expired ones
  AlarmLog alarms_;
  std::optional<::service::StoredSchema> schema_;
  Tables dropped_;  // the rows that the reference no longer has, and the stores still do
  base::LogIndex dropped_at_;
  bool is_held_ = false;
  bool holds_only_outboxes_ = false;
  bool is_founded_ = false;
  std::set<std::uint64_t> builds_;  // against which an exception in the newest entry counts
  std::string_view logged_answer_;  // of that entry, while it is applied; empty without an outcome
  lockstep::Time keys_erased_until_;
  std::map<WorkName, Parked> parked_;  // parked timers are in `timers_`
  std::set<WorkName> begun_;           // the tasks that hooks have started, directly or through other tasks
  bool is_restored_ = false;
  std::uint64_t used_index_ = 0;                                   // by the history that this one was restored from
  std::map<std::string, std::map<std::uint64_t, Crash>> crashes_;  // by handler and ID
};

}  // namespace sim::service
