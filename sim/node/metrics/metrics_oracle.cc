#include "sim/node/metrics/metrics_oracle.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kTypeMark = "# TYPE ";

std::vector<std::string_view> lines_in(std::string_view page) {
  std::vector<std::string_view> lines = base::split(page, '\n');
  if (page.ends_with('\n')) lines.pop_back();
  return lines;
}

std::optional<double> figure_in(std::string_view text) { return text == "+Inf" ? HUGE_VAL : base::parse_number<double>(text); }

// Whether the sample has the form `name{label="value",…}`. In a value, a backslash escapes `"`, a backslash and a newline.
bool are_labels_right(std::string_view sample) {
  const std::size_t begin = sample.find('{');
  if (begin == std::string_view::npos) return true;
  sample.remove_prefix(begin + 1);
  for (;;) {
    const std::size_t value = sample.find("=\"");
    if (value == 0 || value == std::string_view::npos) return false;
    sample.remove_prefix(value + 2);
    while (!sample.empty() && sample.front() != '"') {
      if (sample.front() == '\\' && std::string_view("\\\"n").find(sample.substr(1, 1)) == std::string_view::npos) return false;
      sample.remove_prefix(std::min<std::size_t>(sample.front() == '\\' ? 2 : 1, sample.size()));
    }
    if (sample == "\"}") return true;
    if (!sample.starts_with("\",")) return false;
    sample.remove_prefix(2);
  }
}

}  // namespace

std::uint64_t MetricsOracle::life(std::uint32_t machine) const {
  const auto found = lives_.find(machine);
  return found == lives_.end() ? 0 : found->second;
}

MetricsOracle::Page MetricsOracle::parse(std::string_view text) {
  Page page;
  std::string_view family;
  std::string_view kind;
  std::map<std::string_view, bool> families;
  for (const std::string_view line : lines_in(text)) {
    if (line.starts_with(kTypeMark)) {
      const std::string_view rest = line.substr(kTypeMark.size());
      family = rest.substr(0, rest.find(' '));
      kind = rest.substr(std::min(family.size() + 1, rest.size()));
      if (!families.try_emplace(family, true).second) page.fault = "the metric family " + std::string(family) + " appears twice";
      continue;
    }
    if (line.starts_with('#')) continue;
    const std::size_t space = line.rfind(' ');
    const std::optional<double> value = space == std::string_view::npos ? std::nullopt : figure_in(line.substr(space + 1));
    if (!value || family.empty() || !line.starts_with(family)) {
      page.fault = "a line is not a sample of " + std::string(family) + ": " + std::string(line);
      return page;
    }
    const std::string key(line.substr(0, space));
    if (!are_labels_right(key)) page.fault = "the labels of a sample cannot be parsed: " + key;
    if (!page.all.try_emplace(key, *value).second) page.fault = "the sample " + key + " appears twice";
    if (kind == "counter" || kind == "histogram") page.growing.push_back(key);
  }
  return page;
}

// Checks the samples in order: the buckets from the smallest to +Inf, then the sum and the count.
std::string MetricsOracle::fault_in_buckets(std::string_view text) {
  std::string_view series;
  std::string_view due;  // the suffix that the next name must have
  double below = 0;
  for (const std::string_view line : lines_in(text)) {
    if (line.starts_with('#')) continue;
    const std::size_t bound = std::min(line.find("{le=\""), line.find(",le=\""));
    const std::string_view name = line.substr(0, line.find_first_of("{ "));
    const bool is_in_order = due.empty() || name.ends_with(due);
    if (!is_in_order) return "a histogram lacks its " + std::string(due) + " before " + std::string(line);
    due = due == "_sum" ? "_count" : "";
    if (bound != std::string_view::npos) due = line.find("+Inf", bound) != std::string_view::npos ? "_sum" : "_bucket";
    const std::optional<double> value = figure_in(line.substr(line.rfind(' ') + 1));
    if (bound != std::string_view::npos) {
      if (line.substr(0, bound) != series) below = 0;
      series = line.substr(0, bound);
      if (value < below) return "a histogram bucket is smaller than the one before it: " + std::string(line);
      below = *value;
    } else if (!series.empty() && name.ends_with("_count")) {
      if (value != below) return "a histogram's count differs from its last bucket: " + std::string(line);
      series = {};
    }
  }
  return {};
}

std::string MetricsOracle::fault_in_parts(const Page& page) {
  // In each pair, the first metric cannot exceed the second.
  constexpr std::pair<std::string_view, std::string_view> kParts[] = {
      {"etcd_server_is_leader", "etcd_server_has_leader"},
      {"etcd_server_has_leader", "etcd_server_leader_changes_seen_total"},
      {"etcd_debugging_mvcc_slow_watcher_total", "etcd_debugging_mvcc_watcher_total"},
      {"etcd_mvcc_db_total_size_in_use_in_bytes", "etcd_mvcc_db_total_size_in_bytes"},
      {"etcd_debugging_mvcc_compact_revision", "etcd_debugging_mvcc_current_revision"},
      {"etcd_disk_wal_fsync_duration_seconds_count", "etcd_disk_wal_write_duration_seconds_count"},
  };
  for (const auto& [part, whole] : kParts) {
    const auto one = page.all.find(part);
    const auto other = page.all.find(whole);
    if (one == page.all.end() || other == page.all.end()) continue;
    if (one->second > other->second) return std::string(part) + " is more than " + std::string(whole);
  }
  return {};
}

std::string MetricsOracle::fault_in_growth(std::uint32_t machine, const Page& page) const {
  const auto seen = seen_.find(machine);
  if (seen == seen_.end()) return {};
  for (const auto& [key, before] : seen->second) {
    const auto now = page.all.find(key);
    if (now == page.all.end()) return key + " has disappeared";
    if (now->second < before) return key + " decreased from " + std::to_string(before) + " to " + std::to_string(now->second);
  }
  return {};
}

std::string MetricsOracle::fault_in_log(const Page& page) const {
  const auto value = [&page](std::string_view key) { return sample_of(page.all, key); };
  const std::int64_t committed = value("etcd_server_proposals_committed_total");
  const std::int64_t applied = value("etcd_server_proposals_applied_total");
  if (applied > committed) return base::format("the applied index is {}, but the commit index is only {}", applied, committed);
  if (committed > static_cast<std::int64_t>(committed_.value())) {
    return base::format("the commit index is {}, but the cluster has only committed index {}", committed, committed_.value());
  }
  // While a snapshot replaces the store, the metrics may describe either store.
  if (value("etcd_server_snapshot_apply_in_progress_total") != 0 && findings_.exempt(Exemption::metrics_during_snapshot)) return {};
  return own_.fault_in_metrics(page.all, base::LogIndex(static_cast<std::uint64_t>(std::max<std::int64_t>(applied, 0))));
}

void MetricsOracle::on_page(std::uint32_t machine, std::uint64_t life, std::string_view page, const Subject& subject) {
  ++count_;
  Page parsed = parse(page);
  std::string fault = std::move(parsed.fault);
  if (fault.empty()) fault = fault_in_buckets(page);
  if (fault.empty()) fault = fault_in_log(parsed);
  if (fault.empty()) fault = fault_in_parts(parsed);
  // A response that was in flight when the process ended does not describe the next process.
  const bool is_of_this_life = life == this->life(machine);
  if (fault.empty() && is_of_this_life) fault = fault_in_growth(machine, parsed);
  if (!fault.empty()) return findings_.safety(kName, "the metrics of m" + std::to_string(machine) + " are wrong: " + fault, subject);
  if (!is_of_this_life && findings_.exempt(Exemption::counters_of_ended_process)) return;
  MetricSamples& seen = seen_[machine];
  seen.clear();
  for (const std::string& key : parsed.growing) seen.emplace(key, parsed.all.find(key)->second);
}

}  // namespace sim
