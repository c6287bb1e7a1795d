// apps/lockstep/doctor/rules.h: the rules that turn the facts about a cluster into findings. They send no requests.
//
// Each subject has its own file. Where apps/packages/monitoring/alerts.yml has a matching alert, the rule uses the same threshold.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/finding.h"

namespace lockstep {

// Runs all rules and returns the findings, the most severe first.
Findings judge(const ClusterFacts& facts);

// Each rule appends its findings.
void judge_members(const ClusterFacts& facts, Findings& findings);       // availability and leadership
void judge_membership(const ClusterFacts& facts, Findings& findings);    // voters and learners
void judge_addresses(const ClusterFacts& facts, Findings& findings);     // advertised client URLs
void judge_store(const ClusterFacts& facts, Findings& findings);         // alarms, quotas and disks
void judge_process(const ClusterFacts& facts, Findings& findings);       // file descriptors, memory, leader changes
void judge_agreement(const ClusterFacts& facts, Findings& findings);     // versions and clocks
void judge_speed(const ClusterFacts& facts, Findings& findings);         // disk and network latency
void judge_certificates(const ClusterFacts& facts, Findings& findings);  // expiry
void judge_listeners(const ClusterFacts& facts, Findings& findings);     // access control
void judge_standby(const ClusterFacts& facts, Findings& findings);       // lag, agreement with the source, promotion
void judge_crashes(const ClusterFacts& facts, Findings& findings);       // judges crashed handlers of a service
void judge_work(const ClusterFacts& facts, Findings& findings);          // a service's hooks, fills, timers, tasks and outboxes

// Helpers for the rules.

// Returns the shell command `lockstep WORDS --endpoints=URLS` for a service, and `etcdctl --endpoints=URL WORDS` otherwise. Without
// `endpoints`, lockstep gets all members that respond, and etcdctl the first.
std::string command(const ClusterFacts& facts, std::string_view words, std::string_view endpoints = {});
std::string show_status(const ClusterFacts& facts);    // the command that shows the status of all members
std::string all_endpoints(const ClusterFacts& facts);  // returns the endpoints of the members that respond
bool is_on_this_machine(std::string_view url);
// Whether the server is lockstepd or a service, rather than etcd.
bool is_ours(const ProbeResult& answer);
// The name of the members' program, which is taken to be that of their systemd unit too, as one shell word. It is PROGRAM if no
// member has revealed it.
std::string unit_of(const ClusterFacts& facts);
// The response of the member that has applied most; null if no member responds.
const ProbeResult* most_applied(const ClusterFacts& facts);
// Whether this kind of unfinished work is an outbox's, which only the leader reports.
inline bool is_outbox_kind(std::string_view kind) { return kind == "outbox" || kind == "retrying"; }
// The highest commit index that any member reports.
std::uint64_t newest_index(const ClusterFacts& facts);

}  // namespace lockstep
