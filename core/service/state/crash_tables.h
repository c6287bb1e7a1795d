// core/service/state/crash_tables.h: the replicated rows about crashes: the handlers that were skipped, and the crashes of each handler.
//
// The keys hold everything, so no function here reads the disk (docs/formats/service.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/command.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

// A handler with this many crashes is disabled.
inline constexpr std::size_t kCrashesToDisable = 2;
// The timers and tasks of a disabled handler are set again, this much later.
inline constexpr lockstep::Duration kDisabledTimerDelay = std::chrono::seconds(10);
inline constexpr std::size_t kSkippedKeyBytesMax = 256;

struct SkippedHandler {
  base::LogIndex entry;
  std::uint64_t step = 0;
  std::string handler;
  bool is_by_operator = false;
  std::string key;  // the first bytes of a timer's or a task's
};

struct CrashedHandler {
  std::string name;
  std::set<std::uint64_t> crashes = {};  // their IDs
  std::set<std::uint64_t> builds = {};

  bool is_disabled() const { return crashes.size() >= kCrashesToDisable; }
};

class CrashTables {
 public:
  CrashTables(const Schema& schema, const Tables& tables) : schema_(schema), tables_(tables) {}

  bool was_skipped(base::LogIndex entry, std::uint64_t step) const;
  std::size_t skipped_count() const { return tables_.size(schema_.skipped()); }
  // The highest indexes first.
  std::vector<SkippedHandler> last_skipped(std::size_t count_max) const;

  bool is_disabled(std::string_view handler) const { return tables_.size(schema_.crashes()) > 0 && crashes_of(handler).is_disabled(); }
  CrashedHandler crashes_of(std::string_view handler) const;
  std::vector<CrashedHandler> all_crashed() const;

  // `rows` is a transaction on the same tables. Repeating one of these changes nothing.
  void add_skipped(Transaction& rows, const CrashCommand& skip, std::string_view key) const;
  void add_crash(Transaction& rows, const CrashCommand& crash) const;
  void forget_crashes(Transaction& rows, std::string_view handler) const;

 private:
  std::vector<std::string> keys_with_prefix(TableId table, std::string_view prefix) const;

  const Schema& schema_;
  const Tables& tables_;
};

}  // namespace service
