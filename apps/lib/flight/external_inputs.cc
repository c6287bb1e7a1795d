#include "apps/lib/flight/external_inputs.h"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

#include "core/node/debug/process_tools.h"
#include "core/node/metrics/process_stats.h"
#include "io/recording/response_codec.h"

namespace flight::inline lockstep_internal {

namespace {

class RecordedProcessStats final : public node::ProcessMonitor, public node::ProcessTools {
 public:
  RecordedProcessStats(const node::Config& real, io::ReplayHook& replay_hook, io::recording::Observer& observer)
      : process_(real.process), tools_(real.tools), replay_hook_(replay_hook), observer_(observer) {}

  node::ProcessStats read_stats() override {
    static_assert(std::is_trivially_copyable_v<node::ProcessStats>);
    node::ProcessStats stats = process_ != nullptr ? process_->read_stats() : node::ProcessStats();
    const std::string kept = replay_hook_.text(std::string(reinterpret_cast<const char*>(&stats), sizeof stats));
    if (kept.size() == sizeof stats) std::memcpy(&stats, kept.data(), sizeof stats);
    return stats;
  }
  // Recorded, because a build of another commit may replay the response to /metrics.
  node::Release release() const override {
    node::Release release = process_ != nullptr ? process_->release() : node::Release();
    release.version = replay_hook_.text(std::move(release.version));
    release.commit = replay_hook_.text(std::move(release.commit));
    return release;
  }

  io::Level log_level() const override {
    return static_cast<io::Level>(recorded([this] { return static_cast<std::uint64_t>(tools_->log_level()); }));
  }
  void set_log_level(io::Level level) override {
    if (tools_ != nullptr) tools_->set_log_level(level);
    observer_.follow_level();
  }
  std::vector<std::string> command_line() const override {
    return recorded([this] { return tools_->command_line(); });
  }
  std::uint64_t heap_bytes() const override {
    return recorded([this] { return tools_->heap_bytes(); });
  }
  std::string turn_lengths() const override {
    return recorded([this] { return tools_->turn_lengths(); });
  }
  base::Status begin_profile() override {
    return recorded([this] { return tools_->begin_profile(); });
  }
  std::string end_profile(ProfileForm form) override {
    return recorded([&] { return tools_->end_profile(form); });
  }

 private:
  template <typename Ask>
  std::invoke_result_t<Ask> recorded(const Ask& ask) const {
    return io::recording::from_bytes<std::invoke_result_t<Ask>>(
        replay_hook_.text(tools_ != nullptr ? io::recording::to_bytes(ask()) : std::string()));
  }

  const std::shared_ptr<node::ProcessMonitor> process_;
  const std::shared_ptr<node::ProcessTools> tools_;
  io::ReplayHook& replay_hook_;
  io::recording::Observer& observer_;
};

std::string encode_cluster(const base::Result<node::FoundCluster>& found) {
  using io::recording::to_bytes;
  if (!found) return to_bytes(base::Status(base::fail(found.error())));
  std::string bytes = to_bytes(base::Status()) + to_bytes(found->token);
  for (const node::InitialMember& member : found->members) {
    bytes.append(to_bytes(member.name)).append(to_bytes(member.peer_urls)).append(to_bytes(member.is_learner));
  }
  return bytes;
}

base::Result<node::FoundCluster> decode_cluster(base::ByteReader in) {
  base::Status status;
  io::recording::take(in, status);
  if (!status) return base::fail(status.error());
  node::FoundCluster found;
  io::recording::take(in, found.token);
  while (in.ok() && !in.at_end()) {
    node::InitialMember& member = found.members.emplace_back();
    io::recording::take(in, member.name);
    io::recording::take(in, member.peer_urls);
    io::recording::take(in, member.is_learner);
  }
  return found;
}

}  // namespace

node::Config with_recorded_process(node::Config config, io::ReplayHook& replay_hook, io::recording::Observer& observer) {
  const auto recorded = std::make_shared<RecordedProcessStats>(config, replay_hook, observer);
  config.process = recorded;
  config.tools = recorded;
  return config;
}

void RecordedLookups::record(Mark mark, const std::string& bytes) {
  recording_->mark(static_cast<std::uint64_t>(mark), bytes);
  deliver(mark, bytes);
}

void RecordedLookups::deliver(Mark mark, std::string_view bytes) {
  base::ByteReader in(bytes);
  if (mark == Mark::cluster) {
    if (listener_ != nullptr) std::exchange(listener_, nullptr)->on_cluster_found(decode_cluster(in));
    return;
  }
  const auto waiting = waiting_.extract(in.u64());
  std::vector<std::string> addresses;
  io::recording::take(in, addresses);
  if (waiting) waiting.mapped().answer.on_addresses(std::move(addresses));
}

void RecordedLookups::look_up(const std::string& host, node::ResolvedHost& answer) {
  ++lookup_count_;
  Waiting& waiting = waiting_.try_emplace(lookup_count_, *this, lookup_count_, answer).first->second;
  if (names_ != nullptr) names_->look_up(host, waiting);
}

void RecordedLookups::cancel(node::ResolvedHost& answer) {
  const auto found = std::find_if(waiting_.begin(), waiting_.end(), [&](const auto& one) { return &one.second.answer == &answer; });
  if (found == waiting_.end()) return;
  if (names_ != nullptr) names_->cancel(found->second);
  waiting_.erase(found);
}

void RecordedLookups::Waiting::on_addresses(std::vector<std::string> addresses) {
  lookups.record(Mark::addresses, io::recording::to_bytes(number) + io::recording::to_bytes(addresses));
}

void RecordedLookups::find(const node::Config& self, node::FoundClusterListener& listener) {
  listener_ = &listener;
  if (finder_ != nullptr) finder_->find(self, *this);
}

void RecordedLookups::stop() {
  listener_ = nullptr;
  if (finder_ != nullptr) finder_->stop();
}

void RecordedLookups::pass_over() {
  if (finder_ != nullptr) finder_->pass_over();
}

void RecordedLookups::on_cluster_found(base::Result<node::FoundCluster> found) { record(Mark::cluster, encode_cluster(found)); }

}  // namespace flight
