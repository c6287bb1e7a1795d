// core/service/state/crash_tables.h: the replicated rows about crashes: the handlers that were skipped, and the crashes of each handler.
//
// The keys hold everything, so no function here reads the disk (docs/formats/service.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/command.h"
#include "core/service/crash/record.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

// Two crashes add up only within this much cluster time. What they have caused lasts until the handler is enabled.
inline constexpr lockstep::Duration kCrashLifetime = std::chrono::hours(1);
// Below feature level 23, an entry names only its proposer's build. This stands for the other builds in which it has thrown an exception.
inline constexpr std::uint64_t kUnnamedBuilds = 0;
inline constexpr std::size_t kSkippedKeyBytesMax = 256;

struct SkippedHandler {
  base::LogIndex entry;
  std::uint64_t step = 0;
  std::string handler;
  bool is_by_operator = false;
  std::string key;  // the first bytes of a timer's or a task's
};

// Below feature level 16 a crash has only the default values, so any two disable all handlers of their name.
struct Crash {
  HandlerRole role = HandlerRole::unknown;
  std::uint64_t request = 0;  // request_hash(), or the ID of some work; 0: neither
  lockstep::Time at = {};
};

// The handlers of one name. Two crashes in the same request refuse that request, and any other two disable their handler.
//
// The crash of a command has its request as its ID. So it counts once, however many members report it, and that command never runs again.
struct CrashedHandler {
  std::string name;
  std::map<std::uint64_t, Crash> crashes = {};  // by ID
  std::set<std::uint64_t> builds = {};

  // The default asks about any role.
  bool is_disabled(HandlerRole role = HandlerRole::unknown) const;
  bool has_crashed_command(std::uint64_t request) const;
  bool refuses(std::uint64_t request) const;
  std::size_t refused_request_count() const;
};

// A restored cluster gives its skipped handlers the entry 0, because their log indexes are those of an earlier history. `position` keeps
// their order.
std::string restored_skip_key(std::string_view key, std::uint64_t position);

class CrashTables {
 public:
  CrashTables(const Schema& schema, const TableKeys& tables) : schema_(schema), tables_(tables) {}

  bool was_skipped(base::LogIndex entry, std::uint64_t step) const;
  std::size_t skipped_count() const { return tables_.size(schema_.skipped()); }
  // Returns the skipped handlers, those with the highest log indexes first.
  std::vector<SkippedHandler> last_skipped(std::size_t count_max) const;

  bool has_crashes() const { return tables_.size(schema_.crashes()) > 0; }
  bool is_disabled(std::string_view handler, HandlerRole role) const { return has_crashes() && crashes_of(handler).is_disabled(role); }
  CrashedHandler crashes_of(std::string_view handler) const;
  std::vector<CrashedHandler> all_crashed() const;

  // `rows` is a transaction on the same tables. Repeating one of these changes nothing.
  void add_skipped(Transaction& rows, const CrashCommand& skip, std::string_view key) const;
  // Gives each row of `$skipped` its restored_skip_key().
  void forget_entries(Transaction& rows) const;
  // It also erases the crashes of that name that have expired without any effect.
  void add_crash(Transaction& rows, const CrashCommand& command, const Crash& crash) const;
  void forget_crashes(Transaction& rows, std::string_view handler) const;
  void forget_crash(Transaction& rows, std::string_view handler, std::uint64_t id) const;

 private:
  std::vector<std::string> keys_with_prefix(TableId table, std::string_view prefix) const;

  const Schema& schema_;
  const TableKeys& tables_;
};

}  // namespace service
