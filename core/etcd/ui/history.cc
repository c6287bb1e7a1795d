#include "core/etcd/ui/history.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <string_view>
#include <utility>

#include "core/etcd/measures.h"
#include "core/node/state/store_size.h"
#include "io/measure_list.h"

namespace etcd::inline lockstep_internal {
namespace {

constexpr std::string_view kWrites[] = {"/etcdserverpb.KV/Put", "/etcdserverpb.KV/Txn", "/etcdserverpb.KV/DeleteRange"};
constexpr std::string_view kReads[] = {"/etcdserverpb.KV/Range", "/etcdserverpb.KV/RangeStream"};

template <std::size_t kCount>
bool is_among(const std::string_view (&paths)[kCount], std::string_view path) {
  return std::find(std::begin(paths), std::end(paths), path) != std::end(paths);
}

std::int64_t microseconds(base::Duration duration) { return std::chrono::duration_cast<std::chrono::microseconds>(duration).count(); }

}  // namespace

void Durations::add(const io::Histogram& histogram) {
  bounds_ = {histogram.bound(0), histogram.bound_count()};
  for (std::size_t at = 0; at <= bounds_.count; ++at) counts_[at] += histogram.between(at);
}

Durations Durations::since(const Durations& before) const {
  Durations now = *this;
  for (std::size_t at = 0; at < counts_.size(); ++at) now.counts_[at] -= before.counts_[at];
  return now;
}

std::optional<std::int64_t> Durations::percentile(std::uint64_t percent) const {
  const std::uint64_t all = std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
  if (all == 0) return std::nullopt;
  const std::uint64_t wanted = (all * percent + 99) / 100;
  const io::Histogram histogram(bounds_);
  std::uint64_t below = 0;
  base::Duration lower{};
  for (std::size_t at = 0; at < bounds_.count; ++at) {
    const base::Duration upper = histogram.bound(at);
    if (below + counts_[at] >= wanted) {
      const auto part = static_cast<std::int64_t>(wanted - below);
      return microseconds(lower) + microseconds(upper - lower) * part / static_cast<std::int64_t>(counts_[at]);
    }
    below += counts_[at];
    lower = upper;
  }
  return microseconds(lower);  // above the highest bucket bound
}

History::History(ServiceContext& context, const rpc::Server& server)
    : context_(context), server_(server), last_(context.world.clock.now()), before_(totals()) {
  context.world.clock.arm(timer_, last_ + kFirst);
}

void History::stop() {
  timer_.disarm();
  if (pending_ != nullptr) std::exchange(pending_, nullptr)->forget();
}

void History::on_timer() {
  if (context_.config.process == nullptr) return sample();
  auto process_sample = std::make_unique<node::ProcessSample>(context_.config.process, io::call_to<&History::on_sampled>(this));
  pending_ = process_sample.get();
  context_.machine.off_loop().run(std::move(process_sample));
}

void History::on_sampled(const node::ProcessStats& stats) {
  pending_ = nullptr;
  process_ = stats;
  sample();
}

void History::sample() {
  const io::Measures& measures = context_.world.observer.measures();
  const base::Instant now = context_.world.clock.now();
  Totals all = totals();
  const Durations requests = all.requests.since(before_.requests);
  const Durations syncs = all.syncs.since(before_.syncs);
  HistorySample sample;
  sample.ended = now;
  sample.length = now - last_;
  sample.writes = all.writes - before_.writes;
  sample.reads = all.reads - before_.reads;
  sample.request_p50 = requests.percentile(50);
  sample.request_p99 = requests.percentile(99);
  sample.sync_p50 = syncs.percentile(50);
  sample.sync_p99 = syncs.percentile(99);
  sample.leader_changes = all.leader_changes - before_.leader_changes;
  sample.store_bytes = static_cast<std::uint64_t>(node::store_size_in_use(context_.machine.backend()));
  sample.memory_bytes = process_.resident_bytes;
  sample.watchers = measures.of(measure::kWatchers);
  sample.slow_watchers = sample.watchers - measures.of(measure::kSyncedWatchers);
  samples_.push_back(sample);
  if (samples_.size() > kSamplesMax) samples_.pop_front();
  last_ = now;
  before_ = all;
  context_.world.clock.arm(timer_, now + kInterval);
}

History::Totals History::totals() const {
  Totals all;
  server_.each_call([&all](std::string_view path, const rpc::CallCounts& counts) {
    const std::uint64_t ended = std::accumulate(counts.handled.begin(), counts.handled.end(), std::uint64_t{0});
    if (is_among(kWrites, path)) all.writes += ended;
    if (is_among(kReads, path)) all.reads += ended;
  });
  all.leader_changes = std::max<std::uint64_t>(context_.leadership.changes(), 1) - 1;  // the first election is not a change
  const io::Measures& measures = context_.world.observer.measures();
  for (const auto& kind : measures.of(io::TimedByKind::request)) all.requests.add(kind.second);
  all.syncs.add(measures.of(io::Timed::log_sync));
  return all;
}

}  // namespace etcd
