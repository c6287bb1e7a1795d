#include "core/etcd/ui/stats_endpoint.h"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/etcd/standby/status.h"
#include "core/etcd/ui/json_endpoint.h"
#include "core/node/request/quota.h"
#include "core/node/state/store_size.h"
#include "io/work_list.h"

namespace etcd {
namespace {

std::int64_t milliseconds(base::Duration duration) { return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count(); }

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
  nlohmann::json page;
  page["has_leader"] = context_.leadership.leader() != base::MemberId::none;
  page["store_bytes"] = node::store_size_in_use(context_.machine.backend());
  page["quota_bytes"] = context_.quota == nullptr ? 0 : context_.quota->bytes();
  if (context_.repairs != nullptr) {
    for (const node::RepairRecord& repair : context_.repairs->records()) {
      if (node::is_recent(repair, context_.world.clock.wall_now())) page["repairs"].push_back(to_text(repair.cause));
    }
  }
  if (context_.is_standby()) page["standby"] = standby_json(context_);
  page["descriptors"] = history_.process().descriptors;
  page["descriptors_max"] = history_.process().descriptors_max;
  nlohmann::json& reached = page["reached_members"] = nlohmann::json::array();
  for (const raft::Member& member : context_.replica.configuration().members) {
    if (context_.links != nullptr && context_.links->active_since(member.id)) reached.push_back(std::to_string(member.id.value()));
  }
  Columns history(samples);
  history.add("milliseconds_ago", [now](const HistorySample& sample) { return milliseconds(now - sample.ended); });
  history.add("milliseconds", [](const HistorySample& sample) { return milliseconds(sample.length); });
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
  rpc::HttpResponse response = json_page(page);
  response.body.pop_back();  // the closing brace
  response.body += ",\"history\":{" + history.text() + "}}";
  call.respond(std::move(response));
}

}  // namespace etcd
