// sim/service/model/execution.h: runs one handler on tables in memory. It shares no code with core/service.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/service/state/observers.h"
#include "lockstep/service.h"
#include "sim/service/model/call.h"
#include "sim/service/model/rows.h"

namespace sim::service::inline lockstep_internal {

// The date at which a run without a cluster begins, around the start of 2026.
inline constexpr lockstep::Duration kFirstDate = std::chrono::years(56);

// What a handler has read from the operating system. Each names a function, or is empty.
struct SystemReads {
  std::string_view clock;
  std::string_view randomness;
};
// Runs a handler while the system's clocks seem to be ahead by `shift`.
using SystemWatch = SystemReads (*)(std::chrono::seconds shift, const std::function<void()>& handler);

// What a handler finds in `at`, apart from the caller.
struct Moment {
  std::uint64_t index = 0;
  std::uint32_t version = 1;
  lockstep::Time now = {};
  lockstep::Duration wall_time{};
  std::uint64_t origin = 0;                                               // lockstep::detail::Effects::origin
  std::set<std::pair<std::string, std::string>> failed = {};              // the tables and keys of the timers and tasks that have failed
  std::map<std::string, lockstep::detail::MigrationOptions> agreed = {};  // the stored schema's, by migration

  // The report of a crash uses these fields.
  base::LogIndex entry = {};  // the last one that the reference has reached
  ::service::HandlerWatch* watch = nullptr;

  SystemWatch system_watch = nullptr;
  std::chrono::seconds clock_shift{};
};

// The part of a forward scan that a handler has looked at.
struct Scanned {
  std::string table;
  lockstep::detail::KeyRange whole;
  lockstep::detail::KeyRange part;
};

struct Execution {
  Answer answer;
  std::string error_message;
  std::optional<std::string> waits_for;  // the condition; empty for Read::wait()
  std::string bug;                       // not empty: the handler threw an exception, or misused a table
  bool has_thrown = false;               // the simulator has made it throw, which is no bug of the service

  SystemReads system_reads;
  // Only a cursor sets these fields.
  bool is_skip = false;
  bool is_end = false;
  std::string next_request;  // serialized, after a message or a skip
  std::vector<Scanned> scans;

  // Empty unless the handler succeeded.
  Changes changes;
  std::vector<std::pair<std::string, std::string>> timers;  // the tables and keys that it has set or cancelled, even if in vain
  std::vector<std::string> notified;
  std::int64_t added_rows = 0;                      // minus the erased ones
  std::int64_t added_bytes = 0;                     // the size of keys and values, likewise
  std::map<std::string, std::int64_t> added_tasks;  // by table, likewise
};

// Makes the running handler fail as one with a bug would.
[[noreturn]] void throw_simulated_exception(const std::string& text);

// These leave `tables` as they were. Requires: the service has a method of that name.
Execution execute(lockstep::Service& service, Tables& tables, const Moment& moment, const Call& call);
// Runs a handler that no client has called.
Execution execute_uncalled(lockstep::Service& service, Tables& tables, const Moment& moment,
                           const std::function<void(lockstep::Write&)>& handler);
// Runs a function that may read the tables.
Execution execute_reader(lockstep::Service& service, Tables& tables, const Moment& moment,
                         const std::function<void(const lockstep::Read&)>& reader);

// `{id: 7}`, `NOT_FOUND "there is no job 7"`, `waits`, `skips` or `ends`
std::string result_text(const Call& call, const Execution& execution);

}  // namespace sim::service
