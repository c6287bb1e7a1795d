// core/node/metrics/metrics_text.h: writes metrics in the Prometheus text format, version 0.0.4.
//
// Numbers are formatted as in Go, so that scripts can match a sample as text: `etcd_mvcc_put_total 2`.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/rpc/call_counts.h"
#include "io/histogram.h"

namespace node::inline lockstep_internal {

using MetricLabels = std::vector<std::pair<std::string_view, std::string>>;  // sorted by name

class MetricsText {
 public:
  enum class Kind : std::uint8_t { counter, gauge, histogram, summary };

  // Adds a sample. A family's header is written once, and its samples keep the order in which they were added.
  void add(Kind kind, std::string_view name, std::string_view help, double value, const MetricLabels& labels = {});
  template <std::integral T>
  void counter(std::string_view name, std::string_view help, T value, const MetricLabels& labels = {}) {
    add(Kind::counter, name, help, static_cast<double>(value), labels);
  }
  template <std::integral T>
  void gauge(std::string_view name, std::string_view help, T value, const MetricLabels& labels = {}) {
    add(Kind::gauge, name, help, static_cast<double>(value), labels);
  }
  // Writes a histogram of durations, as multiples of `unit`.
  void times(std::string_view name, std::string_view help, const io::Histogram& times, base::Duration unit = std::chrono::seconds(1),
             const MetricLabels& labels = {});
  void times(std::string_view name, std::string_view help, const rpc::CallTimes& times, const MetricLabels& labels);
  // `between` has the count of each bucket, and one more element than `bounds`.
  void histogram(std::string_view name, std::string_view help, std::span<const double> bounds, std::span<const std::uint64_t> between,
                 double sum, const MetricLabels& labels) {
    buckets(family(Kind::histogram, name, help), name, labels, bounds, between, sum);
  }

  // Appends the sum and count of a summary, after its quantiles.
  void end_summary(std::string_view name, double sum, std::uint64_t count);

  std::size_t sample_count() const { return sample_count_; }
  // Returns the text, with families sorted by name.
  std::string take() const;

  // Formats a sample's value, such as 2, 0.001 or 2.147483648e+09.
  static std::string number(double value);

 private:
  std::string& family(Kind kind, std::string_view name, std::string_view help);
  void append(std::string& text, std::string_view name, std::string_view suffix, const MetricLabels& labels, double value);
  void buckets(std::string& text, std::string_view name, const MetricLabels& labels, std::span<const double> bounds,
               std::span<const std::uint64_t> between, double sum);

  std::map<std::string, std::string, std::less<>> families_;  // the whole text of each
  std::size_t sample_count_ = 0;
};

}  // namespace node
