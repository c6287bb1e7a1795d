// core/service/crash/record.h: what a process leaves on its disk when it dies in a handler (docs/formats/service.md#crash-records).
//
// A record is an empty file, and its name has all the facts. So it is never torn, and a signal handler can create it.
//
// Invariant: while a record exists, its member has completed no entry from `never_completed_from` on, and does not run `entry`. The member
// removes the record durably before it breaks either promise (gate.h).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "io/disk.h"

namespace service::inline lockstep_internal {

inline constexpr std::string_view kCrashesDirectory = "crashes";

// Handlers of different roles may have the same name. The numbers are stored.
enum class HandlerRole : std::uint8_t {
  unknown = 0,  // a crash from before feature level 16, which counts for all roles
  method = 1,
  uncalled = 2,  // the handler of a timer, a task, a version, or an outbox's result
  delivery = 3,
  gauge = 4,
  lost_row = 5,  // only in a record, whose `request_id` is the generation of the damaged store. The handler is not to blame
};

// Identifies a request among the crashes of its handler. It is never 0, which stands for a handler without requests.
std::uint64_t request_hash(std::string_view caller, std::string_view request);

// Outside the log, `request_id` is the request_hash() or 0, and `step` is the HandlerRole.
struct CrashRecord {
  static constexpr base::LogIndex kNoPromise{UINT64_MAX};
  // As kNoPromise, and the handler had returned: the process died while it stored the rows, perhaps after the client had its response.
  static constexpr base::LogIndex kHasReturned{UINT64_MAX - 1};

  base::LogIndex entry;          // 0: the handler ran outside the log, like a read
  std::uint64_t request_id = 0;  // the request ID in the entry's command; it tells the entry from one of another history
  std::uint64_t step = 0;        // the position of the handler in an entry that runs several
  base::LogIndex never_completed_from = kNoPromise;
  std::uint64_t build = 0;    // a hash of node::Config::build
  std::uint64_t handler = 0;  // a hash of the handler's name

  bool is_of_entry() const { return entry != base::LogIndex(); }
  // The member has never completed the entry, so it cannot have acknowledged it.
  bool is_first_attempt() const { return never_completed_from <= entry; }
  // It comes from deaths that the process could not record itself (running_note.h). Requires: is_of_entry().
  bool is_from_note() const { return never_completed_from >= kHasReturned; }
  bool has_returned() const { return never_completed_from == kHasReturned; }

  friend auto operator<=>(const CrashRecord&, const CrashRecord&) = default;
};

// The path within the data directory, ended by a zero. It allocates nothing, so a signal handler may call it.
std::array<char, 128> path_of(const CrashRecord& record);
// Returns nullopt if the name is not that of a crash record.
std::optional<CrashRecord> parse_crash_record(std::string_view name);

// The dying process need not sync: without the record, its successor only runs the entry once more.
base::Status write_crash_record(io::Disk& disk, const CrashRecord& record);
// The records are sorted, and durable.
base::Result<std::vector<CrashRecord>> read_crash_records(io::Disk& disk);
// The removal is durable when this returns.
base::Status remove_crash_record(io::Disk& disk, const CrashRecord& record);

}  // namespace service
