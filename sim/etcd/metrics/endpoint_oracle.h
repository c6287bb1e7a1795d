// sim/etcd/metrics/endpoint_oracle.h: whether the pages of a member, but for its metrics, say what can be true.
//
//   /version        the cluster has no younger version than its members
//   /health …       the status and the text agree, and an alarm is one that the log had
//   /debug/vars     the member is the one on that machine, and knows no more than is committed
//   /ui/…           every figure is there, and none contradicts another; a slow request says what was asked
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/members/roster.h"
#include "sim/etcd/metrics/endpoint_reader.h"
#include "sim/verdict.h"

namespace sim::etcd {

class EndpointOracle {
 public:
  static constexpr std::string_view kName = "pages";
  // All references outlive it.
  EndpointOracle(const KvOracle& log, const Roster& roster, Findings& findings) : log_(log), roster_(roster), findings_(findings) {}

  void on_committed(base::LogIndex index) { committed_ = index; }
  void on_page(const EndpointResponse& answer, const Subject& subject);

  std::uint64_t count() const { return count_; }

 private:
  std::string fault_in(const EndpointResponse& answer) const;
  std::string fault_in_health(const EndpointResponse& answer) const;
  std::string fault_in_vars(std::uint32_t machine, const nlohmann::json& page) const;

  const KvOracle& log_;
  const Roster& roster_;
  Findings& findings_;
  base::LogIndex committed_;
  std::uint64_t count_ = 0;
};

}  // namespace sim::etcd
