// core/replica/amendments.h: lets a state machine hold an entry back, and lets a later entry change how it is applied.
//
// An *amendment* is a command that names an earlier entry. It is appended, committed and found while that entry is still unapplied.
// Only releases up to 0.6.0 append one, but their logs and their leaders rely on these rules (docs/formats/service.md).
//
//   log:  ... | E | ... | A (amends E) | ...
//
// Two rules make every member see A before it applies E, unless it knew that E was committed before A existed:
//   - A member that has A in its log applies E only once A is committed and durable there, or has been replaced.
//   - A leader that has A reports no commit index in [E, A) to a follower. A lower commit index is always safe.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/log_entry.h"
#include "core/base/result.h"
#include "core/raft/message.h"
#include "core/replica/state_machine.h"

namespace replica::inline lockstep_internal {

class ApplyGate {
 public:
  struct Request {
    Command command;                               // the next one to apply
    std::span<const std::string_view> amendments;  // its entry's amendments, in the order of the log; all are committed
    base::MemberId self;
  };

  // The entry that this command amends, if any. It depends on the command alone.
  virtual std::optional<base::LogIndex> amended_entry(std::string_view command) const = 0;
  // Returns true if StateMachine::apply() may follow now. Otherwise the replica holds the entry back, and asks again within a tick. While it
  // does, it accepts a snapshot that includes the entry, although its log has all of that. An error is the disk's.
  virtual base::Result<bool> admit(const Request& request) = 0;
  // If this returns false, the replica declines a snapshot for now.
  virtual bool accepts_snapshot() { return true; }

 protected:
  ~ApplyGate() = default;
};

// The earlier entry that this one amends, if any.
std::optional<base::LogIndex> entry_amended_by(const base::Entry& entry, const ApplyGate& gate);

// The amendments that one member's log has, or had before it dropped them.
class Amendments {
 public:
  // Requires: the entries are consecutive. They replace all from the first one's index on.
  void add(std::span<const base::Entry> entries, const ApplyGate& gate);
  void truncate_after(base::LogIndex last) { amended_.erase(amended_.upper_bound(last), amended_.end()); }

  // The indexes of the amendments of this entry, ascending.
  std::vector<base::LogIndex> of(base::LogIndex entry) const;
  // Lowers the commit index in a leader's message, so that it covers no entry without its amendments.
  void limit_commit(raft::Message& message) const;

 private:
  base::LogIndex highest_safe_commit(base::LogIndex reach) const;

  std::map<base::LogIndex, base::LogIndex> amended_;  // by the amendment's index; invariant: each value is below its key
};

}  // namespace replica
