// sim/service/workload.h: a user's lockstep::Simulation after validation.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "lockstep/simulation.h"
#include "sim/service/rows.h"

namespace sim::service {

using Counts = std::map<std::string, std::uint64_t>;

class Workload : public lockstep::detail::Workload {
 public:
  // `invalid` says what the author must change.
  static base::Result<Workload> make(const lockstep::detail::Workload& given);

  // Calls point to its methods, and copies of the workload share it.
  const Definition& definition() const { return lockstep::detail::definition_of(*service_); }
  // Every coverage probe, with the count zero: the user's, and one for each method.
  Counts probes() const;

 private:
  explicit Workload(const lockstep::detail::Workload& given) : lockstep::detail::Workload(given), service_(make_service()) {}

  std::shared_ptr<lockstep::Service> service_;
};

// The names of probes in a run's counts.
std::string probe_count(std::string_view name);
std::string success_count(const lockstep::detail::Method& method);

}  // namespace sim::service
