#include "apps/flight/outside.h"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

#include "core/etcd/debug/process_tools.h"
#include "core/etcd/metrics/process_figures.h"
#include "io/tape/answers.h"

namespace flight {

namespace {

class TapedProcess final : public etcd::ProcessWatch, public etcd::ProcessTools {
 public:
  TapedProcess(const etcd::ServerConfig& real, io::Witness& witness, io::tape::Observer& observer)
      : process_(real.process), tools_(real.tools), witness_(witness), observer_(observer) {}

  etcd::ProcessFigures look() override {
    static_assert(std::is_trivially_copyable_v<etcd::ProcessFigures>);
    etcd::ProcessFigures figures = process_ != nullptr ? process_->look() : etcd::ProcessFigures();
    const std::string kept = witness_.text(std::string(reinterpret_cast<const char*>(&figures), sizeof figures));
    if (kept.size() == sizeof figures) std::memcpy(&figures, kept.data(), sizeof figures);
    return figures;
  }

  io::Level log_level() const override {
    return static_cast<io::Level>(taped([this] { return static_cast<std::uint64_t>(tools_->log_level()); }));
  }
  void set_log_level(io::Level level) override {
    if (tools_ != nullptr) tools_->set_log_level(level);
    observer_.follow_level();
  }
  std::vector<std::string> command_line() const override {
    return taped([this] { return tools_->command_line(); });
  }
  std::uint64_t heap_bytes() const override {
    return taped([this] { return tools_->heap_bytes(); });
  }
  std::string turn_lengths() const override {
    return taped([this] { return tools_->turn_lengths(); });
  }
  base::Status begin_profile() override {
    return taped([this] { return tools_->begin_profile(); });
  }
  std::string end_profile(ProfileForm form) override {
    return taped([&] { return tools_->end_profile(form); });
  }

 private:
  template <typename Ask>
  std::invoke_result_t<Ask> taped(const Ask& ask) const {
    return io::tape::from_bytes<std::invoke_result_t<Ask>>(witness_.text(tools_ != nullptr ? io::tape::to_bytes(ask()) : std::string()));
  }

  const std::shared_ptr<etcd::ProcessWatch> process_;
  const std::shared_ptr<etcd::ProcessTools> tools_;
  io::Witness& witness_;
  io::tape::Observer& observer_;
};

std::string encode_cluster(const base::Result<etcd::FoundCluster>& found) {
  using io::tape::to_bytes;
  if (!found) return to_bytes(base::Status(base::fail(found.error())));
  std::string bytes = to_bytes(base::Status()) + to_bytes(found->token);
  for (const etcd::InitialMember& member : found->members) {
    bytes.append(to_bytes(member.name)).append(to_bytes(member.peer_urls)).append(to_bytes(member.is_learner));
  }
  return bytes;
}

base::Result<etcd::FoundCluster> decode_cluster(base::ByteReader in) {
  base::Status status;
  io::tape::take(in, status);
  if (!status) return base::fail(status.error());
  etcd::FoundCluster found;
  io::tape::take(in, found.token);
  while (in.ok() && !in.at_end()) {
    etcd::InitialMember& member = found.members.emplace_back();
    io::tape::take(in, member.name);
    io::tape::take(in, member.peer_urls);
    io::tape::take(in, member.is_learner);
  }
  return found;
}

}  // namespace

etcd::ServerConfig with_taped_process(etcd::ServerConfig config, io::Witness& witness, io::tape::Observer& observer) {
  const auto taped = std::make_shared<TapedProcess>(config, witness, observer);
  config.process = taped;
  config.tools = taped;
  return config;
}

void TapedLookups::record(Mark mark, const std::string& bytes) {
  recording_->mark(static_cast<std::uint64_t>(mark), bytes);
  deliver(mark, bytes);
}

void TapedLookups::deliver(Mark mark, std::string_view bytes) {
  base::ByteReader in(bytes);
  if (mark == Mark::cluster) {
    if (listener_ != nullptr) std::exchange(listener_, nullptr)->on_cluster_found(decode_cluster(in));
    return;
  }
  const auto waiting = waiting_.extract(in.u64());
  std::vector<std::string> addresses;
  io::tape::take(in, addresses);
  if (waiting) waiting.mapped().answer.on_addresses(std::move(addresses));
}

void TapedLookups::look_up(const std::string& host, etcd::HostAnswer& answer) {
  ++lookup_count_;
  Waiting& waiting = waiting_.try_emplace(lookup_count_, *this, lookup_count_, answer).first->second;
  if (names_ != nullptr) names_->look_up(host, waiting);
}

void TapedLookups::cancel(etcd::HostAnswer& answer) {
  const auto found = std::find_if(waiting_.begin(), waiting_.end(), [&](const auto& one) { return &one.second.answer == &answer; });
  if (found == waiting_.end()) return;
  if (names_ != nullptr) names_->cancel(found->second);
  waiting_.erase(found);
}

void TapedLookups::Waiting::on_addresses(std::vector<std::string> addresses) {
  lookups.record(Mark::addresses, io::tape::to_bytes(number) + io::tape::to_bytes(addresses));
}

void TapedLookups::find(const etcd::ServerConfig& self, etcd::FoundClusterListener& listener) {
  listener_ = &listener;
  if (finder_ != nullptr) finder_->find(self, *this);
}

void TapedLookups::stop() {
  listener_ = nullptr;
  if (finder_ != nullptr) finder_->stop();
}

void TapedLookups::pass_over() {
  if (finder_ != nullptr) finder_->pass_over();
}

void TapedLookups::on_cluster_found(base::Result<etcd::FoundCluster> found) { record(Mark::cluster, encode_cluster(found)); }

}  // namespace flight
