#include "core/service/state/handler_reports.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>
#include <variant>

#include "core/base/overloaded.h"
#include "core/base/text.h"
#include "core/base/utf8.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

// Clients may choose the labels. These limit the memory, and the time that /metrics takes.
constexpr std::size_t kSeriesMax = 200;
constexpr std::size_t kLabelBytesMax = 128;

// A handler's field must not replace one that every line has.
std::string_view unreserved(std::string_view key) {
  constexpr std::size_t kPrefixBytes = std::string_view("field-").size();
  for (const std::string_view renamed : {"field-level", "field-ts", "field-caller", "field-msg"}) {
    if (base::lower(key) == renamed.substr(kPrefixBytes)) return renamed;  // Go's parser of JSON ignores case
  }
  return key;
}

io::Level level_of(lockstep::LogLevel level) {
  switch (level) {
    case lockstep::LogLevel::debug: return io::Level::debug;
    case lockstep::LogLevel::info: return io::Level::info;
    case lockstep::LogLevel::warn: return io::Level::warn;
    case lockstep::LogLevel::error: break;
  }
  return io::Level::error;
}

}  // namespace

HandlerReports::HandlerReports(const io::World& world, const lockstep::detail::Definition& definition)
    : world_(world), metrics_(definition.metrics), series_(metrics_.size()) {
  // Prometheus computes no rate for a series' first sample, so it should be a zero.
  for (std::size_t metric = 0; metric < metrics_.size(); ++metric) {
    if (metrics_[metric].labels.empty()) series_of(metric, {});
  }

  std::set<std::string> names;
  for (const lockstep::detail::Gauge& gauge : definition.gauges) names.insert(gauge.name);
  for (const lockstep::detail::MetricDefinition& metric : metrics_) names.insert(metric.name);
  for (const lockstep::detail::MetricDefinition& metric : metrics_) {
    for (const char* const suffix : {"_bucket", "_count", "_sum"}) {
      std::string name = metric.name + suffix;
      while (metric.bounds && names.contains(name)) renamed_[metric.name + suffix] = name.append("_value");
    }
  }
}

const std::string& HandlerReports::exported_name(const std::string& name) const {
  return renamed_.contains(name) ? renamed_.at(name) : name;
}

void HandlerReports::warn_of_renamed() const {
  for (const auto& [name, exported] : renamed_) {
    world_.observer.log(io::Level::warn, "a metric has the name of a histogram's series, and is exported under another; rename it",
                        {{"metric", name}, {"exported-as", exported}});
  }
}

void HandlerReports::report(std::span<const lockstep::detail::Effects::Line> lines,
                            std::span<const lockstep::detail::Effects::Sample> samples) {
  for (const lockstep::detail::Effects::Line& line : lines) log(line);
  for (const lockstep::detail::Effects::Sample& sample : samples) add(sample);
}

void HandlerReports::log(const lockstep::detail::Effects::Line& line) {
  if (!world_.observer.hears(level_of(line.level))) return;
  world_.loop.budget().pay(io::Work::row_added);
  std::vector<io::LogField> fields;
  for (const lockstep::LogField& field : line.fields) {
    io::LogField& added = fields.emplace_back(io::LogField{unreserved(field.key), false});
    std::visit(base::Overloaded{[&](const std::string& text) { added.value = std::string_view(text); },
                                [&](auto number) { added.value = number; }},
               field.value);
  }
  world_.observer.log(level_of(line.level), line.message, fields);
}

HandlerReports::Series& HandlerReports::series_of(std::size_t metric, std::vector<std::string> labels) {
  SeriesByLabels& all = series_[metric];
  for (std::string& label : labels) label = base::to_valid_utf8(std::string_view(label).substr(0, kLabelBytesMax));
  if (all.size() >= kSeriesMax && !all.contains(labels)) labels.assign(labels.size(), "other");
  Series& series = all[std::move(labels)];
  if (const auto& bounds = metrics_[metric].bounds) series.buckets.resize(bounds->size() + 1);
  return series;
}

void HandlerReports::add(const lockstep::detail::Effects::Sample& sample) {
  const std::optional<std::vector<double>>& bounds = metrics_[sample.metric].bounds;
  world_.loop.budget().pay(io::Work::operation);
  if (!std::isfinite(sample.value) || (!bounds && sample.value < 0)) return;
  Series& series = series_of(sample.metric, sample.labels);
  series.sum += sample.value;
  if (bounds) ++series.buckets[static_cast<std::size_t>(std::lower_bound(bounds->begin(), bounds->end(), sample.value) - bounds->begin())];
}

void HandlerReports::add_to(node::MetricsText& text) const {
  for (std::size_t position = 0; position < metrics_.size(); ++position) {
    const lockstep::detail::MetricDefinition& metric = metrics_[position];
    for (const auto& [values, series] : series_[position]) {
      node::MetricLabels labels;
      for (std::size_t i = 0; i < values.size(); ++i) labels.emplace_back(metric.labels[i], values[i]);
      std::sort(labels.begin(), labels.end());
      if (metric.bounds) text.histogram(exported_name(metric.name), metric.help, *metric.bounds, series.buckets, series.sum, labels);
      else text.add(node::MetricsText::Kind::counter, exported_name(metric.name), metric.help, series.sum, labels);
    }
  }
}

}  // namespace service
