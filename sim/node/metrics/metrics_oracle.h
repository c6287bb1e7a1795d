// sim/node/metrics/metrics_oracle.h: checks that the members' metrics are well formed and consistent with the log.
//
//   - The text has the Prometheus format, and histogram buckets are cumulative.
//   - A counter never decreases or disappears during the lifetime of a process.
//   - The applied index does not exceed the member's commit index, which does not exceed the cluster's.
//   - No part is larger than its total.
//   - The application's metrics match the log at the applied index.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "sim/node/metrics/application_pages.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

class MetricsOracle {
 public:
  static constexpr std::string_view kName = "metrics";
  MetricsOracle(const ApplicationPages& own, Findings& findings) : own_(own), findings_(findings) {}

  // A process has started on that machine.
  void on_started(std::uint32_t machine) {
    ++lives_[machine];
    seen_.erase(machine);
  }
  // The machine's current incarnation. A client records it when it sends a request.
  std::uint64_t life(std::uint32_t machine) const;
  void on_committed(base::LogIndex index) { committed_ = index; }

  // `life` is the incarnation at the time of the request. Only one reader queries a machine at a time.
  void on_page(std::uint32_t machine, std::uint64_t life, std::string_view page, const Subject& subject);

  std::uint64_t count() const { return count_; }

 private:
  struct Page {
    MetricSamples all;
    std::vector<std::string> growing;  // the samples that must never decrease
    std::string fault;                 // empty: the text is well formed
  };

  static Page parse(std::string_view text);
  static std::string fault_in_buckets(std::string_view text);
  static std::string fault_in_parts(const Page& page);
  std::string fault_in_growth(std::uint32_t machine, const Page& page) const;
  std::string fault_in_log(const Page& page) const;

  const ApplicationPages& own_;
  Findings& findings_;
  base::LogIndex committed_;
  std::map<std::uint32_t, std::uint64_t> lives_;  // by machine
  std::map<std::uint32_t, MetricSamples> seen_;   // the counters in the current incarnation's latest response
  std::uint64_t count_ = 0;
};

}  // namespace sim
