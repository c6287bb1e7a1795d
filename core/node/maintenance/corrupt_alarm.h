// core/node/maintenance/corrupt_alarm.h: raises the CORRUPT alarm, for one member at a time.
//
// A lost proposal is not retried, because the check that found the difference will find it again.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/node/request/context.h"
#include "core/node/request/reconciler.h"

namespace node::inline lockstep_internal {

// Whether the alarm is active for `member`. MemberId::none stands for the whole cluster.
bool has_corrupt_alarm(const Machine& machine, base::MemberId member);

// Whether the alarm names this member, or no member.
bool is_concerned_by_alarm(const Machine& machine);
// Whether the alarm or the notice of a repair concerns this member. Its state may then lack acknowledged writes, and must not be copied. An
// archive would trust a hash or a base from after that entry.
bool may_be_corrupt(const Machine& machine);

// Returns nullopt unless the command raises the alarm, or is a notice from CorruptAlarm::announce_repair(). Otherwise returns the last entry
// after which the members agreed, or 0 if the command does not say.
std::optional<base::LogIndex> reported_divergence(std::string_view command);

class CorruptAlarm {
 public:
  explicit CorruptAlarm(Context& context) : context_(context) {}
  CorruptAlarm(const CorruptAlarm&) = delete;
  CorruptAlarm& operator=(const CorruptAlarm&) = delete;

  // Raises the alarm for `member`, or with MemberId::none for the cluster if the faulty member is unknown. Does nothing if the alarm is
  // already active.
  // `agreed` is the last entry after which the members' states were equal, if that is known.
  void raise(base::MemberId member, base::LogIndex agreed = {});
  // Notes in the log that `member` has a diverged store and repairs it, so that archivers stop trusting what it has served. The notice
  // activates the alarm NONE, which changes no state. `on_end` follows unless stop() comes first, also if the proposal fails, and may be
  // called from within the replica.
  void announce_repair(base::MemberId member, base::StoreGeneration store, base::LogIndex agreed, std::function<void()> on_end);
  void stop();  // no effect when idle

 private:
  void on_raised();
  void propose_next();

  Context& context_;
  std::map<base::MemberId, base::LogIndex> wanted_;  // with the agreed index
  Reconciler reconciler_{context_,
                         [this](const Reconciler::Result& result) { result ? on_raised() : wanted_.clear(); }};  // for wanted_'s first
  std::function<void()> on_announced_;
  Reconciler announcer_{context_, [this](const Reconciler::Result& /*result*/) { on_announced_(); }};
};

}  // namespace node
