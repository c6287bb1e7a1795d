// apps/lockstep/doctor/facts.h: what is known of a cluster when it is judged. Who judges asks nobody.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/lockstep/doctor/metrics.h"
#include "io/real/tls/pem.h"

namespace lockstep {

// A member as others list it.
struct ListedMember {
  std::uint64_t id = 0;
  std::string name;  // empty: it has never started
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  bool is_learner = false;
};

// Of a leader that somebody follows, and whose id he does not tell.
inline constexpr std::uint64_t kSomeLeader = UINT64_MAX;

// What a member says of itself by way of Status.
struct StatusFacts {
  std::uint64_t cluster = 0;
  std::uint64_t member = 0;
  std::int64_t revision = 0;
  std::string version;
  std::uint64_t leader = 0;  // 0: it knows none
  std::uint64_t term = 0;
  std::uint64_t committed = 0;  // raft's indexes
  std::uint64_t applied = 0;
  std::uint64_t store_bytes = 0;  // of the file
  std::uint64_t used_bytes = 0;   // of them
  std::int64_t quota_bytes = 0;   // 0: it says none
  bool is_learner = false;
  std::string downgrade;  // the version to which the cluster goes back; empty: it does not
  std::vector<std::string> errors;
};

// What came from one address.
struct ProbeResult {
  std::string url;
  bool is_given = false;    // by who asks; otherwise a member is said to answer there
  std::string failure;      // why nobody answers; empty: somebody does
  bool is_mute = false;     // connections are taken, and nothing comes
  bool is_taken = false;    // or something else than etcd would say
  bool wants_user = false;  // it tells nothing but figures to whoever has not logged in
  StatusFacts status;
  std::vector<ListedMember> members;
  std::optional<bool> has_auth;  // whether users have to log in
  std::string login_failure;     // why the user who asks may not

  std::string pages_failure;  // why there are no figures; empty: there are
  std::string metrics_page;
  Metrics figures;
  std::vector<std::string> command_line;
  bool has_profiles = false;           // anybody may look into the process
  std::optional<double> clock_offset;  // of its clock to the one here, in seconds; within one second
  std::vector<io::real::tls::Validity> certificates;
};

// A member with all that is known of it.
struct MemberFacts {
  ListedMember listed;
  std::optional<ProbeResult> answer;  // its own, by whatever address
  std::vector<ProbeResult> silent;    // its addresses where nobody answers
  std::vector<ProbeResult> foreign;   // its addresses where another member answers

  bool is_started() const { return !listed.name.empty(); }
};

struct ClusterFacts {
  std::vector<MemberFacts> members;  // as the one lists them who has applied most; empty: nobody answers
  bool has_list = true;              // or nobody may see who belongs to the cluster: these are the addresses that were named
  std::vector<ProbeResult> answers;  // all of them
  std::int64_t now = 0;              // seconds since 1970
  std::vector<io::real::tls::Validity> own_certificates;
  bool shows_certificate = false;  // to members
  std::string tool;                // what is typed to ask this cluster again, without endpoints: `etcdctl --cacert=…`
};

// Who belongs to the cluster, and what each of them has said. Empty: nobody lists them.
std::vector<MemberFacts> members_of(const std::vector<ProbeResult>& answers);
// One for each address. Empty: nobody answers.
std::vector<MemberFacts> members_without_list(const std::vector<ProbeResult>& answers);

// The same as Status tells, as far as a page of metrics has it.
std::optional<StatusFacts> status_in(const Metrics& figures);

// How it is called here: by its name, or by its id where it has none.
std::string name_of(const ListedMember& member);
std::string hex(std::uint64_t id);

}  // namespace lockstep
