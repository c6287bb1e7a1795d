// core/service/crash/own_crashes.h: the crashes of this member's earlier processes that the cluster has not counted yet
// (docs/decisions/0020-crashed-handlers.md).
//
//   on the disk -> uncounted -> counted in the log, and forgotten here
//
// The record of a command stays on the disk until its count is applied. If the process dies before it has removed that record, the next one
// counts it again, which changes nothing. Any other record is removed at once, because a second count would look like a second crash.
//
// Records of another build are dropped, because this one may have the fix.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/node/state/machine.h"
#include "core/service/crash/record.h"

namespace service::inline lockstep_internal {

class OwnCrashes {
 public:
  // Both references outlive it.
  OwnCrashes(const io::World& world, const node::Machine& machine, std::string_view build);

  std::uint64_t build() const { return build_; }
  // The record to write if the process dies in this handler now.
  CrashRecord record_for(std::string_view handler, HandlerRole role, std::uint64_t request) const;

  // Reads the records, unless it has. Returns false if it must be called again later. An error is the disk's.
  base::Result<bool> load();
  bool are_all_counted() const { return is_loaded_ && uncounted_.empty(); }
  const std::vector<CrashRecord>& uncounted() const { return uncounted_; }
  // The first of them is counted. It stays uncounted if its record cannot be removed now. An error is the disk's.
  base::Status on_counted();

  // An earlier release has crashed in this entry, and has promised its cluster not to run it. The cluster may skip it on those grounds.
  std::optional<base::LogIndex> promised_entry() const { return promised_entry_; }

 private:
  const io::World& world_;
  const node::Machine& machine_;
  const std::uint64_t build_;
  bool is_loaded_ = false;
  bool has_lost_row_ = false;  // the previous process
  std::vector<CrashRecord> uncounted_;
  std::optional<base::LogIndex> promised_entry_;
};

}  // namespace service
