// sim/oracles/test_recovery.h: three members in a scripted run, for the tests of needless recovery and of steady progress.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "sim/oracles/needless_recovery_oracle.h"
#include "sim/oracles/steady_progress_oracle.h"
#include "sim/oracles/test_events.h"

namespace sim {

// At first member 0 leads term 1, all have applied entry 1, and nothing has hindered them for ten seconds.
struct ScriptedCluster {
  ScriptedCluster() {
    hindrances.set_members({0, 1, 2}, {});
    for (std::uint32_t member = 0; member < 3; ++member) {
      start(member);
      view.on_ready(member);
    }
    wait(std::chrono::seconds(10));
  }

  static base::MemberId id_of(std::uint32_t member) { return base::MemberId(member + 1); }

  void emit(std::uint32_t member, const io::Event& event) {
    needless.on_event(member, event, now);
    view.on_event(member, event, now);
  }
  void start(std::uint32_t member, std::uint64_t applied = 1) {
    io::Recovered started = recovered(id(1, applied), applied);
    started.self = id_of(member);
    emit(member, started);
    hindrances.on_up(member, now);
    follow(member, 0, 1);
  }
  void follow(std::uint32_t member, std::uint32_t leader, std::uint64_t term) {
    emit(member, io::PartTaken{base::Term(term), member == leader ? io::Part::leader : io::Part::follower, id_of(member), id_of(leader)});
  }
  void campaign(std::uint32_t member, std::uint64_t term, bool is_asked = false) {
    emit(member, io::PartTaken{base::Term(term), io::Part::candidate, id_of(member), base::MemberId::none, is_asked});
  }
  // The member appends, commits and applies the entry.
  void replicate(std::uint32_t member, std::uint64_t index) {
    emit(member, appended(1, index));
    emit(member, io::Committed{id(1, index)});
    emit(member, io::Applied{id(1, index), {}, {}});
  }
  void pause(std::uint32_t member, base::Duration lasting) {
    hindrances.on_action({.kind = ActionKind::pause, .lasting = lasting, .member = member}, now);
  }
  void crash(std::uint32_t member) {
    hindrances.on_down(member);
    view.on_down(member);
  }
  void wait(base::Duration time) {
    for (const base::Duration end = now + time; now < end;) {
      now += std::chrono::milliseconds(50);
      needless.sample_cluster(now);
      steady.sample_cluster(now);
    }
  }
  // Returns whether the finding, if any, comes from that oracle and contains these words. Empty words stand for no finding.
  bool has_found(std::string_view oracle, std::string_view words) const {
    if (words.empty()) return findings.is_clean();
    return findings.verdict().oracle == oracle && findings.verdict().message.find(words) != std::string::npos;
  }

  RecoveryRules rules{std::chrono::milliseconds(100), std::chrono::seconds(1), 50, 100'000};
  base::Duration now{};
  Findings findings;
  Hindrances hindrances;
  ClusterView view;
  NeedlessRecoveryOracle needless{rules, hindrances, view, findings};
  SteadyProgressOracle steady{rules, hindrances, view, findings};
};

}  // namespace sim
