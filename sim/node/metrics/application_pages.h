// sim/node/metrics/application_pages.h: the application's part of the checks of a member's HTTP endpoints.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "sim/node/metrics/endpoint_reader.h"

namespace sim::inline lockstep_internal {

using MetricSamples = std::map<std::string, double, std::less<>>;  // by name and labels

// Returns -1 if the sample is absent.
inline std::int64_t sample_of(const MetricSamples& samples, std::string_view key) {
  const auto found = samples.find(key);
  return found == samples.end() ? -1 : static_cast<std::int64_t>(found->second);
}

// Each function returns what is wrong, or an empty string.
class ApplicationPages {
 public:
  // `applied` is the member's applied index, and is committed.
  virtual std::string fault_in_metrics(const MetricSamples& samples, base::LogIndex applied) const = 0;
  // Returns a metric family that the text of /metrics lacks.
  virtual std::string_view missing_family(std::string_view /*text*/) const { return {}; }
  // Checks the response of an endpoint that only this application has.
  virtual std::string fault_in_page(const EndpointResponse& /*answer*/) const { return {}; }
  // Whether a member may serve administrators before it serves clients.
  virtual bool listens_while_starting() const { return false; }

 protected:
  ~ApplicationPages() = default;
};

}  // namespace sim
