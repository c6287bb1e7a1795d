#include "apps/lockstep/doctor/metrics.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/number.h"

namespace lockstep {

namespace {

// Parses a sample's value, such as `1.5e+06`, `+Inf` or `NaN`.
std::optional<double> number_in(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return base::parse_number<double>(text);
}

// Removes `a="b",c="d"}` from the front of `text`. Returns false if it is malformed.
bool take_labels(std::string_view& text, Metrics::Sample& sample) {
  while (!text.starts_with('}')) {
    const std::size_t equals = text.find("=\"");
    if (equals == std::string_view::npos) return false;
    const std::string name(text.substr(0, equals));
    text.remove_prefix(equals + 2);
    std::string value;
    while (!text.empty() && text[0] != '"') {
      const bool is_escaped = text[0] == '\\' && text.size() > 1;
      if (is_escaped) text.remove_prefix(1);
      value += is_escaped && text[0] == 'n' ? '\n' : text[0];
      text.remove_prefix(1);
    }
    if (text.empty()) return false;
    text.remove_prefix(1);
    if (text.starts_with(',')) text.remove_prefix(1);
    sample.labels.insert_or_assign(name, std::move(value));
  }
  text.remove_prefix(1);
  return true;
}

}  // namespace

std::string_view Metrics::Sample::label(std::string_view name) const {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string_view() : std::string_view(found->second);
}

Metrics::Metrics(std::string_view page) {
  while (!page.empty()) {
    std::string_view line = page.substr(0, page.find('\n'));
    page.remove_prefix(std::min(line.size() + 1, page.size()));
    if (line.starts_with('#')) continue;
    const std::size_t name_end = line.find_first_of("{ ");
    if (name_end == std::string_view::npos || name_end == 0) continue;
    const std::string name(line.substr(0, name_end));
    const bool has_labels = line[name_end] == '{';
    line.remove_prefix(name_end + 1);
    Sample sample;
    if (has_labels && (!take_labels(line, sample) || !line.starts_with(' '))) continue;
    if (has_labels) line.remove_prefix(1);
    const std::optional<double> value = number_in(line.substr(0, line.find(' ')));  // a timestamp may follow
    if (!value) continue;
    sample.value = *value;
    samples_[name].push_back(std::move(sample));
  }
}

const std::vector<Metrics::Sample>& Metrics::all(std::string_view name) const {
  static const std::vector<Sample> kNone;
  const auto found = samples_.find(name);
  return found == samples_.end() ? kNone : found->second;
}

std::optional<double> Metrics::value(std::string_view name) const {
  const std::vector<Sample>& samples = all(name);
  return samples.empty() || std::isnan(samples[0].value) ? std::nullopt : std::optional(samples[0].value);
}

double Metrics::sum(std::string_view name) const {
  double sum = 0;
  for (const Sample& sample : all(name)) sum += sample.value;
  return sum;
}

Metrics::Slow Metrics::slower_than(double seconds, std::string_view histogram, std::string_view label, std::string_view value) const {
  std::map<double, double> counts;  // cumulative, by upper boundary
  for (const Sample& sample : all(std::string(histogram) + "_bucket")) {
    if (!label.empty() && sample.label(label) != value) continue;
    if (const std::optional<double> bound = number_in(sample.label("le"))) counts[*bound] += sample.value;
  }
  const auto bound = counts.lower_bound(seconds);
  if (bound == counts.end()) return {};
  const double count = counts.rbegin()->second;
  return {count, count - bound->second, bound->first};
}

}  // namespace lockstep
