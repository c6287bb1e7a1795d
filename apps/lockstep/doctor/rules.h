// apps/lockstep/doctor/rules.h: from what is known of a cluster to what is wrong with it. Nobody is asked here.
//
// One file a subject. A threshold is the same as that of the alert about it (apps/packages/monitoring/alerts.yml), where there is one.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/finding.h"

namespace lockstep {

// The worst first.
Findings judge(const ClusterFacts& facts);

// Each adds what it finds.
void judge_members(const ClusterFacts& facts, Findings& findings);       // who answers, and who leads
void judge_group(const ClusterFacts& facts, Findings& findings);         // who has a vote
void judge_addresses(const ClusterFacts& facts, Findings& findings);     // where clients are sent
void judge_store(const ClusterFacts& facts, Findings& findings);         // alarms, quotas and disks
void judge_process(const ClusterFacts& facts, Findings& findings);       // what a member runs short of
void judge_agreement(const ClusterFacts& facts, Findings& findings);     // versions and clocks
void judge_speed(const ClusterFacts& facts, Findings& findings);         // disks and links
void judge_certificates(const ClusterFacts& facts, Findings& findings);  // how long they are good
void judge_listeners(const ClusterFacts& facts, Findings& findings);     // who may come in

// For the rules.

// `etcdctl --endpoints=URL WORDS`, as it is typed into a shell. Without a URL the first member that answers is asked.
std::string command(const ClusterFacts& facts, std::string_view words, std::string_view endpoints = {});
std::string all_endpoints(const ClusterFacts& facts);  // of those that answer
std::string joined(const std::vector<std::string>& texts, std::string_view between = ", ");
bool is_on_this_machine(std::string_view url);
// This is lockstepd, and not etcd.
bool is_ours(const ProbeResult& answer);
// As systemd calls the members.
std::string service_of(const ClusterFacts& facts);
// The highest index of the log that is committed, as far as anybody knows.
std::uint64_t newest_index(const ClusterFacts& facts);

}  // namespace lockstep
