// apps/lib/simulation/history_check.h: checks a real cluster's history with the oracle of simulated runs (sim/service/oracles/oracle.h).
//
// The history does not say when each entry was committed. The checker commits an entry when `drive` saw it, or earlier if a response
// needs it. Committing later never makes a response wrong that another choice would allow, so the check is exact.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "apps/lib/simulation/history.h"
#include "core/base/result.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace simulation::inline lockstep_internal {

struct CallCounts {
  std::uint64_t succeeded = 0;
  // These count the errors by the name of their status code.
  std::map<std::string, std::uint64_t> handler_errors;
  std::map<std::string, std::uint64_t> other_errors;  // a write may have taken effect all the same
};

struct CheckResult {
  sim::Verdict verdict;
  std::map<std::string, CallCounts> calls;  // by method
  std::uint64_t entries = 0;
  std::uint64_t terms = 0;      // in which entries were committed since the calls began
  sim::service::Counts probes;  // up to the first violation
};

// Fails if the cluster ran a later version of the service.
base::Status check_version(const sim::service::Definition& definition, const History& history);
// Fails in that case too, and if no call has a known outcome.
base::Result<CheckResult> check_history(const sim::service::Workload& workload, const History& history);

}  // namespace simulation
