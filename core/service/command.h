// core/service/command.h: the commands of a service (docs/formats/service.md). From feature level 23 on, the log has each inside an
// entry with its outcome (outcome.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace service::inline lockstep_internal {

// The numbers avoid etcd's, so a member stops with an error at the first entry of the wrong application.
enum class CommandKind : std::uint8_t {
  call = 64,           // a write handler: `name` is its method, `payload` its request, and `number` its sequence in `session`, if any
  tick = 65,           // records the time, and fires up to `number` timers that are due
  open_session = 66,   // `session` is a random ID, and `number` the timeout in milliseconds
  close_session = 67,  // closes `session`
  set_version = 68,    // all members run version `number` of the service `name`; `payload` names the hooks to run
  outbox_result = 69,  // a result of the outbox `name`, from feature level 13 on
  // These commands need feature level 14, and each is encoded as a CrashCommand. The first two amend the entry `number`
  // (core/replica/amendments.h). This release only reads amendments.
  skip = 70,         // the handler of one step fails without running, and its crash is counted
  retry = 71,        // the member that drew the ID may run the entry again
  count_crash = 72,  // the handler `name` has crashed, in anything but a committed entry
  enable = 73,       // forgets the crashes of the handler `name`
  // These commands need feature level 17.
  retry_work = 74,    // runs the failed work `number` of the handler `name` again
  discard_work = 75,  // removes the failed work `number`; 0 forgets the count of the work that levels before 20 have lost
  resume_fill = 76,   // starts the task `name` again, if its fill is incomplete; only levels before 20 end such a task
  release = 77,       // ends the hold of a restore

  // These commands need feature level 18.
  erase_dropped = 78,  // erases the rows of the dropped table `name`; below feature level 23, only the first `number`
  edit = 79,           // `payload` is a lockstep::EditRequest

  // 80 is kCallWithKey. This command needs feature level 20, is encoded as a CrashCommand, and amends the entry `number`.
  confirm_error = 81,  // the work of one step has failed on a majority, so it fails without running wherever the entry is applied later

  // These commands need feature level 21. If the header lacks its list of tasks, the payload of the first has that list, with a space after
  // each name.
  ignore_tasks = 82,    // the version `number` does not wait for the tasks `name`
  release_timers = 83,  // limits the hold of a restore to the outboxes
};

// From feature level 19 on, a call with an idempotency key begins with this byte. decode() gives it the kind `call`.
inline constexpr std::uint8_t kCallWithKey = 80;

constexpr bool is_about_crash(CommandKind kind) {
  return (kind >= CommandKind::skip && kind <= CommandKind::enable) || kind == CommandKind::confirm_error;
}

// The `name` of a tick whose handlers may not make the tables grow, from feature level 16 on (state/growth.h).
inline constexpr std::string_view kTickWithoutGrowth = "full";
// From feature level 23 on, a tick with one of these payloads runs no handler. The first parks its timers, because the disks have no space
// for their changes. The second makes such timers due again.
inline constexpr std::string_view kTickThatParks = "park";
inline constexpr std::string_view kTickThatUnparks = "unpark";

// The leader's clocks when it appended the entry.
struct Stamp {
  base::Instant monotonic;
  base::WallTime wall;
};

// See state/idempotency_keys.h.
struct CallKey {
  std::string_view text;
  std::uint64_t id = 0;
  std::chrono::milliseconds lifetime{};
  std::uint64_t count_max = 0;
};

struct Command {
  CommandKind kind = CommandKind::tick;
  std::uint64_t session = 0;  // 0: none
  std::uint64_t number = 0;
  std::string_view name = {};
  std::string_view payload = {};  // last in the encoding, so the caller may append it instead
  Stamp stamp = {};
  std::optional<std::uint32_t> fingerprint = {};  // set if the call may be retried, from feature level 12 on (fingerprint.h)
  std::optional<CallKey> key = {};                // only of a call without a session
  std::optional<std::uint32_t> fields_hash = {};  // only beside a fingerprint, from feature level 21 on (fingerprint.h)

  // What the attempts of one call have in common; 0 if it must not be retried.
  std::uint64_t retry_id() const { return key ? key->id : session; }
  // Of a call with a key: the cluster time, in milliseconds, that its member knew when the request arrived (request/known_time.h).
  std::uint64_t known_time() const { return number; }
  // Of a command that runs work: the build of the member that has proposed it. Below feature level 23 an exception counts
  // against that.
  std::uint64_t build() const { return session; }
  // Of a tick.
  bool may_grow() const { return name.empty(); }
};

// With or without an outcome.
bool is_service_command(std::string_view bytes);
bool is_call(std::string_view bytes);
std::string encode(const Command& command);
// It also finds the command in an entry with an outcome. The result points into `bytes`. nullopt: malformed, or of another kind.
std::optional<Command> decode(std::string_view bytes);
// Requires: decode() accepts the bytes, and they have no outcome.
void write_stamp(std::span<char> bytes, const Stamp& stamp);

// A handler of on_version(), or the start of an index. The leader's build decides which exist. So a hook that a later build adds for an
// old version does not run when a member applies this command again.
struct NamedHook {
  std::uint32_t version = 0;
  std::string_view name;
};
// From feature level 18 on, the command may also have the schema to store (evolution/stored_schema.h).
std::string encode_hooks(const std::vector<NamedHook>& hooks, std::string_view schema = {});
// Returns an empty string if the payload has no schema.
std::string_view schema_in(std::string_view payload);
// The result points into `payload`. nullopt: malformed.
std::optional<std::vector<NamedHook>> decode_hooks(std::string_view payload);

struct OutboxResult {
  std::string row;  // the key of the request's row
  std::string_view response;
  bool may_grow = true;  // false: from feature level 16 on, it has no effect if its handler makes the tables grow
};
std::string encode_result(std::string_view outbox, const OutboxResult& result, std::uint64_t build = 0);
// The result points into the command. nullopt: malformed.
std::optional<OutboxResult> decode_result(const Command& command);

struct CrashCommand {
  CommandKind kind = CommandKind::skip;
  base::LogIndex entry;
  std::string_view handler;
  std::uint64_t step = 0;
  bool is_by_operator = false;
  std::uint64_t id = 0;                 // the ID of the crash or of the retry
  std::set<std::uint64_t> builds = {};  // in which the handler has crashed
  // A count_crash command stores the request's hash in place of `entry`. Its `step` is the handler's role (crash/record.h).
  std::uint64_t request = 0;
};
std::string encode_crash_command(const CrashCommand& command);
// The result points into `bytes`. nullopt: malformed, or of another kind.
std::optional<CrashCommand> decode_crash_command(std::string_view bytes);
// A skip, a retry or a confirmed error. Only a leader of release 0.6.0 or earlier appends one, and none is ever forwarded.
bool is_amendment(std::string_view bytes);

}  // namespace service
