// core/node/maintenance/corrupt_alarm.h: raises the CORRUPT alarm, for one member at a time.
//
// A lost proposal is not retried, because the check that found the difference will find it again.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/node/request/context.h"
#include "core/node/request/reconciler.h"

namespace node::inline lockstep_internal {

// Whether the alarm is active for `member`. MemberId::none stands for the whole cluster.
bool has_corrupt_alarm(const Machine& machine, base::MemberId member);

// Whether the alarm names this member, or no member. Its state may then lack acknowledged writes, and must not be copied.
bool may_be_corrupt(const Machine& machine);

// Whether the command raises the alarm, or is a notice from CorruptAlarm::announce_repair().
bool reports_divergence(std::string_view command);

class CorruptAlarm {
 public:
  explicit CorruptAlarm(Context& context) : context_(context) {}
  CorruptAlarm(const CorruptAlarm&) = delete;
  CorruptAlarm& operator=(const CorruptAlarm&) = delete;

  // Raises the alarm for `member`, or with MemberId::none for the cluster if the faulty member is unknown. Does nothing if the alarm is
  // already active, or if the feature level is too low for alarms.
  void raise(base::MemberId member);
  // Notes in the log that `member` has fenced a diverged store, so that archivers stop trusting what it has served. The notice activates
  // the alarm NONE, which changes no state at any feature level with alarms. `on_applied` is not called if the proposal is lost.
  void announce_repair(base::MemberId member, std::function<void()> on_applied);
  void stop();  // no effect when idle

 private:
  void on_raised();
  void propose_next();

  Context& context_;
  std::set<base::MemberId> wanted_;
  Reconciler reconciler_{context_, [this](const Reconciler::Result& result) { result ? on_raised() : stop(); }};  // for wanted_'s first
  std::function<void()> on_announced_;
  Reconciler announcer_{context_, [this](const Reconciler::Result& result) {
                          if (result) on_announced_();
                        }};
};

}  // namespace node
