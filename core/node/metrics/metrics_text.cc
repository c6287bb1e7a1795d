#include "core/node/metrics/metrics_text.h"

#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdlib>

namespace node::inline lockstep_internal {

namespace {

void append_escaped(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (c == '\\' || c == '"') out.push_back('\\');
    if (c == '\n') out.append("\\n");
    else out.push_back(c);
  }
}

std::string_view kind_name(MetricsText::Kind kind) {
  switch (kind) {
    case MetricsText::Kind::counter: return "counter";
    case MetricsText::Kind::gauge: return "gauge";
    case MetricsText::Kind::histogram: return "histogram";
    case MetricsText::Kind::summary: return "summary";
  }
  return "untyped";
}

}  // namespace

// The shortest text that parses back to the same number, with an exponent below 0.0001 and from a million on.
std::string MetricsText::number(double value) {
  std::array<char, 64> text{};
  const auto write = [&](std::chars_format format) {
    return std::string(text.data(), std::to_chars(text.data(), text.data() + text.size(), value, format).ptr);
  };
  if (!std::isfinite(value)) return std::isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  const double size = std::abs(value);
  const bool has_exponent = size != 0 && (size < 1e-4 || size >= 1e6);
  return write(has_exponent ? std::chars_format::scientific : std::chars_format::fixed);
}

std::string& MetricsText::family(Kind kind, std::string_view name, std::string_view help) {
  const auto [found, is_new] = families_.try_emplace(std::string(name));
  if (is_new) {
    found->second.append("# HELP ").append(name).append(" ").append(help).append("\n# TYPE ").append(name).append(" ");
    found->second.append(kind_name(kind)).append("\n");
  }
  return found->second;
}

void MetricsText::append(std::string& text, std::string_view name, std::string_view suffix, const MetricLabels& labels, double value) {
  ++sample_count_;
  text.append(name).append(suffix);
  char separator = '{';
  for (const auto& [label, word] : labels) {
    text.append(1, separator).append(label).append("=\"");
    append_escaped(text, word);
    text.push_back('"');
    separator = ',';
  }
  if (!labels.empty()) text.push_back('}');
  text.append(" ").append(number(value)).append("\n");
}

void MetricsText::add(Kind kind, std::string_view name, std::string_view help, double value, const MetricLabels& labels) {
  append(family(kind, name, help), name, {}, labels, value);
}

void MetricsText::buckets(std::string& text, std::string_view name, const MetricLabels& labels, std::span<const double> bounds,
                          std::span<const std::uint64_t> between, double sum) {
  MetricLabels with_bound = labels;
  with_bound.emplace_back("le", "");
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < between.size(); ++i) {
    count += between[i];
    with_bound.back().second = number(i < bounds.size() ? bounds[i] : HUGE_VAL);
    append(text, name, "_bucket", with_bound, static_cast<double>(count));
  }
  append(text, name, "_sum", labels, sum);
  append(text, name, "_count", labels, static_cast<double>(count));
}

void MetricsText::times(std::string_view name, std::string_view help, const io::Histogram& times, base::Duration unit,
                        const MetricLabels& labels) {
  std::array<double, io::Histogram::kBoundsMax> bounds{};
  std::array<std::uint64_t, io::Histogram::kBoundsMax + 1> between{};
  const auto in_units = [unit](base::Duration duration) {
    return static_cast<double>(duration.count()) / static_cast<double>(unit.count());
  };
  for (std::size_t i = 0; i < times.bound_count(); ++i) bounds[i] = in_units(times.bound(i));
  for (std::size_t i = 0; i <= times.bound_count(); ++i) between[i] = times.between(i);
  buckets(family(Kind::histogram, name, help), name, labels, std::span(bounds).first(times.bound_count()),
          std::span(between).first(times.bound_count() + 1), in_units(times.sum()));
}

void MetricsText::times(std::string_view name, std::string_view help, const rpc::CallTimes& times, const MetricLabels& labels) {
  const auto in_seconds = [](base::Duration duration) { return std::chrono::duration<double>(duration).count(); };
  std::array<double, rpc::CallTimes::kBounds.size()> bounds{};
  for (std::size_t i = 0; i < bounds.size(); ++i) bounds[i] = in_seconds(rpc::CallTimes::kBounds[i]);
  buckets(family(Kind::histogram, name, help), name, labels, bounds, times.between(), in_seconds(times.sum()));
}

void MetricsText::end_summary(std::string_view name, double sum, std::uint64_t count) {
  std::string& text = families_.find(name)->second;
  append(text, name, "_sum", {}, sum);
  append(text, name, "_count", {}, static_cast<double>(count));
}

std::string MetricsText::take() const {
  std::size_t size = 0;
  for (const auto& [name, text] : families_) size += text.size();
  std::string all;
  all.reserve(size);
  for (const auto& [name, text] : families_) all += text;
  return all;
}

}  // namespace node
