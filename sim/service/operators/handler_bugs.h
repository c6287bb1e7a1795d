// sim/service/operators/handler_bugs.h: the bugs that make a service's handlers crash on simulated members. The handlers themselves stay correct.
//
// A bug is *armed* by a line of the plan, and settles on the next handler run that fits it. It then belongs to all builds so far, and a
// later build is free of it. All bugs end with the faults. No handler crashes in an entry that is committed already, because that
// would only stop all members until then.
//
// Each machine has a note of its running handlers (core/service/crash/running_note.h), which now and then goes back to an older content.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/service/crash/running_note.h"
#include "core/service/state/observers.h"
#include "io/disk.h"
#include "io/observer.h"
#include "sim/plan/plan.h"
#include "sim/service/model/exceptions.h"
#include "sim/service/oracles/crash_oracle.h"
#include "sim/service/oracles/oracle.h"
#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

enum class BugKind : std::uint8_t {
  entry,        // one write, or one piece of work, crashes on every member
  timer,        // likewise, only for a timer, a task or an outbox's result; half of these are kills, as for `memory`
  handler,      // every run of one handler crashes, in the log and outside it
  members,      // as `entry`, on some members
  read,         // as `handler`, for one that runs outside the log
  tick,         // as `timer`, but not the first handler of its entry
  memory,       // as `entry`, but the process is killed in the handler or just after it, and writes no record
  read_memory,  // likewise, for one request outside the log
  kills,        // processes are killed in several handlers, once in each, which is no fault of those
  hook,         // as `entry`, for the handler of a version
  fill,         // as `handler`, for the task that fills an index
  throw_once,   // these three are Exceptions::Kind
  throw_always,
  throw_calls,
  repeated_kills,  // as `kills`, but also outside the log, and up to twice in a row at one place
};

class HandlerBugs {
 public:
  // All references outlive it. `now` returns the true time.
  HandlerBugs(const Plan& plan, ServiceOracle& oracle, CrashOracle& crashes, Exceptions& exceptions, std::function<base::Duration()> now)
      : plan_(plan), oracle_(oracle), crashes_(crashes), exceptions_(exceptions), now_(std::move(now)) {}
  void use(Machines& machines) { machines_ = &machines; }

  void arm(BugKind kind);

  // Returns the build of a process that starts now.
  std::uint32_t start_process(std::uint32_t member);
  // Before that process opens its files, it turns its note into records.
  void read_note(std::uint32_t member, std::uint64_t build_hash, io::Disk& disk);
  void on_process_ended(std::uint32_t member) { kept_.erase(member); }
  void erase_note(std::uint32_t member);
  // Whether the process must die in this handler. If so, it is dead, and may have written its record to `disk`.
  bool strike(std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler, io::Disk& disk);
  void on_returned(std::uint32_t member);
  // Call it within a turn of the member.
  void check_records(std::uint32_t member);

  // --- what the operator knows and does ---
  // Processes that start from now on have none of the bugs so far.
  void deploy() { ++build_; }
  // The bugs so far end in running processes too, as if their cause had been outside the program.
  void remove_causes();

 private:
  struct Bug {
    BugKind kind = BugKind::entry;
    std::uint32_t last_build = 0;
    std::string handler;
    std::uint64_t request = 0;
    std::uint64_t members = UINT64_MAX;  // a bit for each
  };
  struct Note {
    ::service::RunningNote::Memory memory{};
    ::service::RunningNote::Memory on_disk{};
    std::optional<::service::RunningNote> open;
    ::service::RunningNote::Slot* running = nullptr;
  };
  // The records of commands that a process has found at its start.
  struct KeptRecords {
    io::Disk* disk = nullptr;
    std::set<::service::CrashRecord> records;
  };

  void begin_storing(Note& note, const ::service::CrashRecord& place);
  bool kill_innocently(std::uint32_t member, const ::service::RunningHandler& handler);
  bool strike_at_lost_row(std::uint32_t member, const ::service::CrashRecord& record, io::Disk& disk);
  void end_process(std::uint32_t member);
  bool fits(BugKind kind, const ::service::RunningHandler& handler) const;
  void settle_armed(const ::service::RunningHandler& handler);
  bool hits(const Bug& bug, std::uint32_t member, std::uint32_t build, const ::service::RunningHandler& handler) const;

  const Plan& plan_;
  ServiceOracle& oracle_;
  CrashOracle& crashes_;
  Exceptions& exceptions_;
  const std::function<base::Duration()> now_;
  Machines* machines_ = nullptr;
  std::uint32_t build_ = 1;
  std::deque<BugKind> armed_;
  std::vector<Bug> bugs_;
  std::map<std::uint32_t, Note> notes_;  // by member
  std::uint32_t kills_left_ = 0;
  bool repeats_kills_ = false;
  std::map<std::uint32_t, std::set<::service::CrashRecord>> written_;  // the records of commands, by member
  std::map<std::uint32_t, KeptRecords> kept_;                          // by member, while its process lives
  std::set<std::uint32_t> has_just_crashed_;                           // members
};

}  // namespace sim::service
