// apps/lockstep/cluster/status_report.h: the output of `lockstep status`: each member's state, and whether the cluster is available.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "apps/lockstep/cluster/member_list.h"
#include "apps/lockstep/doctor/facts.h"

namespace lockstep {

enum class ClusterHealth : std::uint8_t {
  healthy,      // All members respond and have a leader, without an alarm or an error.
  degraded,     // There is a leader, but also a problem.
  unavailable,  // No member responds, there is no leader, or the cluster serves only administrators.
};

struct ClusterStatus {
  ClusterHealth health = ClusterHealth::healthy;
  std::vector<std::string> problems;  // empty if and only if the cluster is healthy
};

ClusterStatus cluster_status(const ClusterFacts& facts);
// The cluster's members, as the one that has applied the most entries lists them.
MemberList listed_in(const ClusterFacts& facts);

// Returns a text such as `NOSPACE on m1 (8e9e05c52164694d)`
std::string alarm_text(const ActiveAlarm& alarm, const MemberList& list);
Json alarms_json(const std::set<ActiveAlarm>& alarms);

// The first word is the health.
std::string status_text(const ClusterFacts& facts, const ClusterStatus& status);
Json status_json(const ClusterFacts& facts, const ClusterStatus& status);

}  // namespace lockstep
