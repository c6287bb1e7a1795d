#include "lockstep/metrics.h"

#include "lockstep/table.h"

namespace lockstep::detail {

RawMetric::RawMetric(Service* service, MetricDefinition metric)
    : definition_(definition_of(*service)), position_(definition_.metrics.size()) {
  definition_.metrics.push_back(std::move(metric));
}

void RawMetric::record(double value, std::initializer_list<std::string_view> labels) const {
  Effects& effects = *running_rows(definition_, "metric", definition_.metrics[position_].name).at->effects;
  if (effects.is_reported) effects.samples.push_back({position_, {labels.begin(), labels.end()}, value});
}

}  // namespace lockstep::detail
