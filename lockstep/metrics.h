// lockstep/metrics.h: counters and histograms for /metrics. Declare each as a member of the service, with the number of its labels:
//
//   lockstep::Counter<1> payments{this, "payments_total", "Payments by their result.", "result"};
//   lockstep::Histogram<> sizes{this, "file_bytes", "Sizes of created files.", {1e3, 1e6, 1e9}};
//
//   payments.add(1, "declined");   // in a handler
//   sizes.observe(request.size());
//
// A sample counts only if its handler succeeds, and on one member: for a write the leader that appended it, and for a read the member that
// served it. So sum a metric over the members. Each process begins at zero. A metric keeps 200 combinations of labels, and counts any
// others under the value `other`.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "lockstep/definition.h"

namespace lockstep {
namespace detail {

class RawMetric {
 public:
  RawMetric(const RawMetric&) = delete;
  RawMetric& operator=(const RawMetric&) = delete;

 protected:
  RawMetric(Service* service, MetricDefinition metric);
  ~RawMetric() = default;
  void record(double value, std::initializer_list<std::string_view> labels) const;

 private:
  Definition& definition_;
  const std::size_t position_;
};

template <std::size_t kLabelCount, typename... Labels>
constexpr void check_labels() {
  static_assert(sizeof...(Labels) == kLabelCount, "a Counter<N> or a Histogram<N> takes exactly N labels");
}

}  // namespace detail

template <std::size_t kLabelCount = 0>
class Counter final : private detail::RawMetric {
 public:
  template <typename... Names>
  Counter(Service* service, std::string name, std::string help, const Names&... label_names)
      : RawMetric(service, {std::move(name), std::move(help), {std::string(label_names)...}, std::nullopt}) {
    detail::check_labels<kLabelCount, Names...>();
  }

  // Adds `amount` to the counter. The labels are strings. An amount that is negative or not finite is ignored.
  template <typename Number = int, typename... Labels>
  void add(Number amount = 1, const Labels&... labels) const {
    static_assert(std::is_arithmetic_v<Number>, "add() takes the amount first, and then the labels");
    if constexpr (std::is_arithmetic_v<Number>) {
      detail::check_labels<kLabelCount, Labels...>();
      record(static_cast<double>(amount), {std::string_view(labels)...});
    }
  }
};

template <std::size_t kLabelCount = 0>
class Histogram final : private detail::RawMetric {
 public:
  // `bounds` are the upper limits of the buckets, in ascending order.
  template <typename... Names>
  Histogram(Service* service, std::string name, std::string help, std::vector<double> bounds, const Names&... label_names)
      : RawMetric(service, {std::move(name), std::move(help), {std::string(label_names)...}, std::move(bounds)}) {
    detail::check_labels<kLabelCount, Names...>();
  }

  // Records one value in the histogram. The labels are strings. A value that is not finite is ignored.
  template <typename Number, typename... Labels>
  void observe(Number value, const Labels&... labels) const {
    detail::check_labels<kLabelCount, Labels...>();
    record(static_cast<double>(value), {std::string_view(labels)...});
  }
};

}  // namespace lockstep
