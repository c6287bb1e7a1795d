// apps/lockstep/doctor/facts.h: the data collected from a cluster. The rules read only this data and send no requests.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "apps/lockstep/doctor/metrics.h"
#include "io/real/tls/pem.h"

namespace lockstep {

// A member as it appears in MemberList.
struct ListedMember {
  std::uint64_t id = 0;
  std::string name;  // empty: it has never started
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  bool is_learner = false;
};

// Stands in for the leader's id when a member reports that it has a leader but not which one.
inline constexpr std::uint64_t kSomeLeader = UINT64_MAX;

// A member's response to Status.
struct StatusFacts {
  std::uint64_t cluster = 0;
  std::uint64_t member = 0;
  std::int64_t revision = 0;
  std::string version;
  std::uint64_t leader = 0;  // 0: no leader
  std::uint64_t term = 0;
  std::uint64_t committed = 0;  // raft's indexes
  std::uint64_t applied = 0;
  std::uint64_t store_bytes = 0;  // size of the store's file
  std::uint64_t used_bytes = 0;   // the part of it that is in use
  std::int64_t quota_bytes = 0;   // 0: not reported
  bool is_learner = false;
  std::string downgrade;  // the target version of a downgrade in progress, if any
  std::vector<std::string> errors;
};

// What a member of a user's service runs (lockstep/service.h).
struct ServiceFacts {
  std::string name;  // both are empty if its metrics could not be read
  std::string version;
};

// The results of probing one endpoint.
struct ProbeResult {
  std::string url;
  bool is_given = false;    // the operator named it; otherwise a member advertises it
  std::string failure;      // why the probe failed; empty on success
  bool is_mute = false;     // accepts connections but sends nothing
  bool is_taken = false;    // a server responds, but not with etcd's protocol
  bool wants_user = false;  // only the metrics are available without a login
  StatusFacts status;
  std::optional<ServiceFacts> service;  // unset: it is lockstepd or etcd
  std::vector<ListedMember> members;
  std::optional<bool> has_auth;  // whether authentication is enabled
  std::string login_failure;     // why the login failed
  // Why a service's work is unfinished, by kind and name. Only an administrator gets these.
  std::map<std::pair<std::string, std::string>, std::string> work_reasons;

  std::string pages_failure;  // why /metrics could not be read; empty on success
  std::string metrics_page;
  Metrics metrics;
  std::vector<std::string> command_line;
  bool has_profiles = false;           // /debug/pprof/ is open
  std::optional<double> clock_offset;  // seconds ahead of the local clock, accurate to one second
  std::vector<io::real::tls::Validity> certificates;
};

// Everything that is known about one member.
struct MemberFacts {
  ListedMember listed;
  std::optional<ProbeResult> answer;  // its own response, from any endpoint
  std::vector<ProbeResult> silent;    // its client URLs that do not respond
  std::vector<ProbeResult> foreign;   // its client URLs where another member responds

  bool is_started() const { return !listed.name.empty(); }
};

struct ClusterFacts {
  std::vector<MemberFacts> members;  // as listed by the member that has applied most; empty if none responds
  bool is_closed_standby = false;    // only the named endpoints were examined
  bool has_list = true;              // false: MemberList was denied, so `members` are the given endpoints
  std::vector<ProbeResult> answers;  // the results for all endpoints
  std::int64_t now = 0;              // seconds since 1970
  std::vector<io::real::tls::Validity> own_certificates;
  bool shows_certificate = false;  // this tool presents a client certificate
  std::string tool_flags;          // for suggested commands, each after a space: ` --cacert=…`
};

// Returns the cluster's members with their responses. The result is empty if no endpoint returned a member list.
std::vector<MemberFacts> members_of(const std::vector<ProbeResult>& answers);
// Returns one member per endpoint. The result is empty if no endpoint responded.
std::vector<MemberFacts> members_without_list(const std::vector<ProbeResult>& answers);

// Derives the fields of Status from a member's metrics, as far as they are available there.
std::optional<StatusFacts> status_in(const Metrics& metrics);

// The service that the metrics name, if any.
std::optional<ServiceFacts> service_in(const Metrics& metrics);
// The service of the cluster's members, or null for lockstepd and etcd.
const ServiceFacts* service_of(const ClusterFacts& facts);

struct ActiveAlarm {
  std::uint64_t member = 0;  // 0: unknown
  std::string kind;
  friend bool operator<(const ActiveAlarm& a, const ActiveAlarm& b) { return std::tie(a.kind, a.member) < std::tie(b.kind, b.member); }
};
// The alarms that any member reports.
std::set<ActiveAlarm> alarms_of(const ClusterFacts& facts);

// The member's name, or its id if it has no name.
std::string name_of(const ListedMember& member);

}  // namespace lockstep
