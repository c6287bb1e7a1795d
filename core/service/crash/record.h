// core/service/crash/record.h: what a process leaves on its disk when it dies in a handler (docs/formats/service.md#crash-records).
//
// A record is an empty file, and its name has all the facts. So it is never torn, and a signal handler can create it.
//
// Only releases up to 0.6.0 write a record that names an entry. It is a promise not to run that entry (own_crashes.h).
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
  write = 6,     // only in a record: a write's handler from feature level 23 on. It is counted as `method`
};

// Identifies a request among the crashes of its handler. It is never 0, which stands for a handler without requests.
std::uint64_t request_hash(std::string_view caller, std::string_view request);

struct CrashRecord {
  static constexpr base::LogIndex kNoPromise{UINT64_MAX};

  base::LogIndex entry;          // 0, unless an earlier release has written it. The next three fields then have other meanings
  std::uint64_t request_id = 0;  // the request_hash(), the ID of some work, or 0
  std::uint64_t step = 0;        // the HandlerRole
  base::LogIndex never_completed_from = kNoPromise;
  std::uint64_t build = 0;    // a hash of node::Config::build
  std::uint64_t handler = 0;  // a hash of the handler's name

  bool is_of_entry() const { return entry != base::LogIndex(); }
  bool has_role(HandlerRole role) const { return !is_of_entry() && step == static_cast<std::uint64_t>(role); }
  // It names a write or some work, which every leader would run in turn. One such crash is enough to stop that.
  bool is_of_command() const { return has_role(HandlerRole::write) || (has_role(HandlerRole::uncalled) && request_id != 0); }

  friend auto operator<=>(const CrashRecord&, const CrashRecord&) = default;
};

// The path within the data directory, ended by a zero. It allocates nothing, so a signal handler may call it.
std::array<char, 128> path_of(const CrashRecord& record);
// Returns nullopt if the name is not that of a crash record.
std::optional<CrashRecord> parse_crash_record(std::string_view name);

// The dying process need not sync: without the record, its successor only runs the handler once more.
base::Status write_crash_record(io::Disk& disk, const CrashRecord& record);
// The records are sorted, and durable.
base::Result<std::vector<CrashRecord>> read_crash_records(io::Disk& disk);
// The removal is durable when this returns.
base::Status remove_crash_record(io::Disk& disk, const CrashRecord& record);

}  // namespace service
