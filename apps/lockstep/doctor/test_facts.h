// apps/lockstep/doctor/test_facts.h: builds the facts of a healthy cluster, which tests then modify.
#pragma once

#include <string>

#include "apps/lockstep/doctor/facts.h"

namespace lockstep {

inline constexpr std::int64_t kTestNow = 1'800'000'000;

// Voters m1, m2, … with the ids 1, 2, …; the first one leads.
inline ClusterFacts healthy_cluster(std::size_t size) {
  ClusterFacts facts;
  facts.now = kTestNow;
  for (std::size_t i = 1; i <= size; ++i) {
    MemberFacts member;
    const std::string url = "http://127.0.0.1:" + std::to_string(1000 + i);
    member.listed = {i, "m" + std::to_string(i), {"http://127.0.0.1:" + std::to_string(2000 + i)}, {url}, false};
    ProbeResult answer;
    answer.url = url;
    answer.is_given = i == 1;
    answer.status.cluster = 77;
    answer.status.member = i;
    answer.status.revision = 900;
    answer.status.version = "3.7.1";
    answer.status.leader = 1;
    answer.status.term = 2;
    answer.status.committed = 20'000;
    answer.status.applied = 20'000;
    answer.status.store_bytes = 2'000'000;
    answer.status.used_bytes = 1'000'000;
    answer.status.quota_bytes = 2'000'000'000;
    answer.has_auth = false;
    answer.clock_offset = 0.2;
    member.answer = answer;
    facts.answers.push_back(answer);
    facts.members.push_back(member);
  }
  return facts;
}

// Makes each member of a healthy cluster a member of the service `jobs.Queue`, without a quota.
inline void make_service(ClusterFacts& facts) {
  const auto change = [](ProbeResult& answer) {
    answer.service = ServiceFacts{"jobs.Queue", "1"};
    answer.status.revision = 0;
    answer.status.quota_bytes = -1;
    answer.has_auth.reset();
    answer.command_line = {"/usr/local/bin/queued", "--name=m"};
  };
  for (ProbeResult& answer : facts.answers) change(answer);
  for (MemberFacts& member : facts.members) change(*member.answer);
}

// Makes the member unresponsive.
inline void silence(ClusterFacts& facts, std::size_t index, const std::string& failure = "connection refused", bool is_mute = false) {
  ProbeResult none;
  none.url = facts.members[index].listed.client_urls[0];
  none.failure = failure;
  none.is_mute = is_mute;
  facts.members[index].answer.reset();
  facts.members[index].silent = {none};
  facts.answers[index] = none;
}

}  // namespace lockstep
