#include "core/etcd/ui/stats_endpoint.h"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/etcd/standby/status.h"
#include "core/node/ui/health_facts.h"
#include "core/node/ui/json_endpoint.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {
namespace {

std::int64_t whole_milliseconds(base::Duration duration) { return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count(); }

// Writes one JSON array per metric, so each name appears once. An hour has thousands of numbers, so no JSON tree is built for them.
class Columns {
 public:
  explicit Columns(const std::deque<HistorySample>& samples) : samples_(samples) {}

  // `value` returns a number, or an optional one.
  template <typename Value>
  void add(std::string_view name, Value&& value) {
    text_ += text_.empty() ? "\"" : ",\"";
    text_ += name;
    text_ += "\":[";
    for (const HistorySample& sample : samples_) append(value(sample));
    if (text_.back() == ',') text_.pop_back();
    text_ += ']';
  }
  const std::string& text() const { return text_; }

 private:
  void append(std::optional<std::int64_t> number) { text_ += number ? std::to_string(*number) + "," : "null,"; }
  void append(std::uint64_t number) { text_ += std::to_string(number) + ","; }
  void append(std::int64_t number) { text_ += std::to_string(number) + ","; }

  const std::deque<HistorySample>& samples_;
  std::string text_;
};

}  // namespace

void StatsEndpoint::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  const std::deque<HistorySample>& samples = history_.samples();
  context_.loop.budget().pay(io::Work::row_copied, samples.size());
  const base::Instant now = context_.world.clock.now();
  nlohmann::json page = node::health_facts(context_);
  if (context_.is_standby()) page["standby"] = standby_json(context_);
  page["descriptors"] = history_.process().descriptors;
  page["descriptors_max"] = history_.process().descriptors_max;
  Columns history(samples);
  history.add("milliseconds_ago", [now](const HistorySample& sample) { return whole_milliseconds(now - sample.ended); });
  history.add("milliseconds", [](const HistorySample& sample) { return whole_milliseconds(sample.length); });
  history.add("writes", [](const HistorySample& sample) { return sample.writes; });
  history.add("reads", [](const HistorySample& sample) { return sample.reads; });
  history.add("half_of_requests_us", [](const HistorySample& sample) { return sample.request_p50; });
  history.add("most_requests_us", [](const HistorySample& sample) { return sample.request_p99; });
  history.add("half_of_syncs_us", [](const HistorySample& sample) { return sample.sync_p50; });
  history.add("most_syncs_us", [](const HistorySample& sample) { return sample.sync_p99; });
  history.add("leader_changes", [](const HistorySample& sample) { return sample.leader_changes; });
  history.add("store_bytes", [](const HistorySample& sample) { return sample.store_bytes; });
  history.add("memory_bytes", [](const HistorySample& sample) { return sample.memory_bytes; });
  history.add("watchers", [](const HistorySample& sample) { return sample.watchers; });
  history.add("slow_watchers", [](const HistorySample& sample) { return sample.slow_watchers; });
  rpc::HttpResponse response = node::json_page(page);
  response.body.pop_back();  // the closing brace
  response.body += ",\"history\":{" + history.text() + "}}";
  call.respond(std::move(response));
}

}  // namespace etcd
