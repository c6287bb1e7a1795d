// sim/etcd/standby/standby_oracle.h: compares a standby's state with its source's, after each entry that a member of either applies.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/etcd/state/state_machine.h"
#include "sim/verdict.h"

namespace sim::etcd {

// What readers of one member see.
struct ClusterView {
  base::LogIndex applied = {};
  std::int64_t revision = 1;
  std::string keys = {};  // each with its create revision and version
  std::map<std::int64_t, std::int64_t> lease_ttls = {};
  std::uint64_t auth_revision = 1;
  std::string users = {};
  std::vector<std::uint64_t> alarms = {};  // the member IDs in CORRUPT alarms
  ::etcd::standby::State standby = {};
};

ClusterView view_of(::etcd::StateMachine& machine);

class StandbyOracle {
 public:
  static constexpr std::string_view kName = "standby";

  explicit StandbyOracle(Findings& findings) : findings_(findings) { on_source({}); }

  void on_source(ClusterView view);
  void on_standby(const ClusterView& view);
  bool is_promoted() const { return promoted_.has_value(); }

 private:
  void check_promotion();
  void require(bool holds, const std::string& otherwise);

  Findings& findings_;
  ClusterView source_;                                   // the newest
  std::map<std::int64_t, std::string> keys_;             // of the source, by revision
  std::map<std::uint64_t, std::string> users_;           // by auth revision
  std::map<std::uint64_t, std::uint64_t> fenced_users_;  // the auth revision at which each alarm was raised
  std::optional<ClusterView> promoted_;
};

}  // namespace sim::etcd
