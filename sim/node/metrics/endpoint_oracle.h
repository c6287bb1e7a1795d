// sim/node/metrics/endpoint_oracle.h: checks the responses of a member's HTTP endpoints, except /metrics.
//
//   /health …       the status agrees with the body, and a reported alarm appears in the log
//   /debug/vars     the member ID belongs to that machine, and its commit index does not exceed the cluster's
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "sim/node/members/roster.h"
#include "sim/node/metrics/application_pages.h"
#include "sim/node/metrics/endpoint_reader.h"
#include "sim/node/quota/alarm_log.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

class EndpointOracle {
 public:
  static constexpr std::string_view kName = "pages";
  // All references must outlive this object.
  EndpointOracle(const AlarmLog& alarms, const ApplicationPages& own, const Roster& roster, Findings& findings)
      : alarms_(alarms), own_(own), roster_(roster), findings_(findings) {}

  void on_committed(base::LogIndex index) { committed_ = index; }
  void on_page(const EndpointResponse& answer, const Subject& subject);

  std::uint64_t count() const { return count_; }

 private:
  std::string fault_in(const EndpointResponse& answer) const;
  std::string fault_in_health(const EndpointResponse& answer) const;
  std::string fault_in_vars(std::uint32_t machine, const nlohmann::json& page) const;

  const AlarmLog& alarms_;
  const ApplicationPages& own_;
  const Roster& roster_;
  Findings& findings_;
  base::LogIndex committed_;
  std::uint64_t count_ = 0;
};

}  // namespace sim
