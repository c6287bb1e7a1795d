// sim/etcd/standby/standby_oracle.h: compares a standby's state with its source's, after each entry that a member of either applies.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/etcd/state/state_machine.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

// What readers of one member see.
struct ClusterView {
  base::LogIndex applied = {};
  std::int64_t revision = 1;
  std::string keys = {};  // each with its create revision and version
  std::map<std::int64_t, std::int64_t> lease_ttls = {};
  std::uint64_t auth_revision = 1;
  std::string users = {};
  std::vector<std::uint64_t> alarms = {};        // the member IDs in CORRUPT alarms
  std::vector<std::uint64_t> space_alarms = {};  // and in NOSPACE alarms
  ::etcd::standby::State standby = {};
};

ClusterView view_of(::etcd::StateMachine& machine);

class StandbyOracle {
 public:
  static constexpr std::string_view kName = "standby";

  // `is_etcd_3_5`: the source would ignore a CORRUPT alarm as soon as its first NOSPACE alarm is raised or its last one is disarmed.
  explicit StandbyOracle(Findings& findings, bool is_etcd_3_5 = false) : findings_(findings), is_etcd_3_5_(is_etcd_3_5) { on_source({}); }

  void on_source(ClusterView view);
  void on_standby(const ClusterView& view);
  bool is_promoted() const { return promoted_.has_value(); }

 private:
  void check_promotion();
  void require(bool holds, const std::string& otherwise);

  Findings& findings_;
  const bool is_etcd_3_5_;
  bool holds_fence_ = false;                     // such a source would now enforce its CORRUPT alarms
  ClusterView source_;                           // the newest
  std::map<std::int64_t, std::string> keys_;     // the source's keys, by revision
  std::map<std::uint64_t, std::string> users_;   // by auth revision
  std::map<std::uint64_t, ClusterView> fenced_;  // the source when each CORRUPT alarm was first raised
  std::optional<ClusterView> promoted_;
};

}  // namespace sim::etcd
