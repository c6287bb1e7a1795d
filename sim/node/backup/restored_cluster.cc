#include "sim/node/backup/restored_cluster.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/node/server/options.h"
#include "core/node/server/server.h"
#include "core/rpc/client.h"
#include "io/sim/simulation.h"
#include "sim/addresses.h"
#include "sim/oracles/left_store.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::uint64_t kRestoredSegmentBytes = 1U << 20U;  // the WAL fills each segment with zeros
constexpr base::Duration kRestoredTimeout = std::chrono::seconds(30);
constexpr base::Duration kRestoreTime = std::chrono::minutes(1);  // an upper limit for the restore's disk time

struct Patient final : node::RestoreTimeouts {
  bool is_over() override { return false; }
};

struct OperatorCall final : rpc::ClientCall {
  void on_message(std::string_view message) override { response = message; }
  void on_status(const rpc::Status& end) override { status = end; }
  std::string response;
  std::optional<rpc::Status> status;
};

}  // namespace

class RestoredMember final : private node::ServerListener, private io::sim::ObserverListener, private io::Completion {
 public:
  RestoredMember(io::sim::Node& node, node::Config config, const Restoration& backup, RestoredCluster::Log& log)
      : node_(node), config_(std::move(config)), backup_(backup), log_(log), rows_(backup.make_rows()) {
    node_.observation().listener = this;
    tuning_.log_segment_bytes = kRestoredSegmentBytes;
  }

  ~RestoredMember() { node_.end(); }

  // Returns what went wrong, or an empty string.
  std::string restore() {
    end_process(io::sim::CrashKind::power_loss);
    node_.wipe_disk();
    node_.restart();
    Patient patience;
    const base::Status restored =
        backup_.restore(node_.world(), {node::initial_ids(config_), node::store_options(tuning_), node::log_options(tuning_)}, patience);
    if (!restored) return restored.error().detail;
    return {};
  }
  io::sim::Node& node() { return node_; }

  void restart(io::sim::CrashKind kind) {
    end_process(kind);
    node_.restart();
    node::ServerListener& listener = *this;
    server_ = std::make_unique<node::Server>(node_.world(), backup_.make_application(node_.world(), config_, tuning_), listener);
    server_->start();
  }
  void cut_power() { end_process(io::sim::CrashKind::power_loss); }
  void stop() { server_->stop(*this); }
  // Reads the member's files. Requires: its process has ended.
  void inspect() {
    end_process(io::sim::CrashKind::process_kill);
    node_.restart();
    store_ = std::make_unique<LeftStore>(node_.world(), *rows_, io::call_to<&RestoredMember::on_store_read>(this));
  }

  bool is_ready() const { return is_ready_; }
  bool has_stopped() const { return has_stopped_; }
  bool has_been_read() const { return read_.has_value(); }
  const std::string& failure() const { return failure_; }  // empty: none
  std::string difference() const { return *read_ ? rows_->difference(store_->applied()) : read_->error().detail; }

 private:
  void end_process(io::sim::CrashKind kind) {
    if (node_.is_up()) static_cast<void>(node_.crash(kind));
    server_.reset();
    is_ready_ = false;
  }

  void on_event(std::string_view /*node*/, io::sim::VirtualTime /*at*/, const io::Event& event) override {
    if (const auto* const appended = std::get_if<io::Appended>(&event)) {
      appended_[appended->id] = {appended->id, appended->kind, std::make_shared<const std::string>(appended->bytes)};
    }
    const auto* const applied = std::get_if<io::Applied>(&event);
    if (applied != nullptr) log_.insert({applied->id.index, {appended_.at(applied->id), applied->state}});
  }
  void on_ready() override { is_ready_ = true; }
  void on_failed(const base::Error& error) override { failure_ = error.detail; }
  void complete(base::Status) override { has_stopped_ = true; }
  void on_store_read(base::Status status) { read_ = std::move(status); }

  io::sim::Node& node_;
  const node::Config config_;
  node::Tuning tuning_;
  const Restoration& backup_;
  RestoredCluster::Log& log_;
  std::map<base::EntryId, base::Entry> appended_;
  std::unique_ptr<node::Server> server_;
  const std::unique_ptr<RestoredRows> rows_;
  std::unique_ptr<LeftStore> store_;
  bool is_ready_ = false;
  bool has_stopped_ = false;
  std::string failure_;
  std::optional<base::Status> read_;
};

RestoredCluster::RestoredCluster(const Restoration& backup, std::uint64_t seed) : simulation_(seed) {
  node::Config config;
  config.has_log_api = true;
  config.initial_cluster.clear();
  const auto size = static_cast<std::uint32_t>(1 + seed % kRestoredMax);
  for (std::uint32_t member = 0; member < size; ++member) config.initial_cluster.push_back({member_name(member), {peer_url(member)}});
  for (std::uint32_t member = 0; member < size; ++member) {
    config.name = member_name(member);
    config.initial_advertise_peer_urls = {peer_url(member)};
    config.advertise_client_urls = {client_url(member)};
    config.listen_client = {client_address(member)};
    config.listen_peer = {peer_address(member)};
    members_.push_back(std::make_unique<RestoredMember>(simulation_.add_node(config.name), config, backup, log_));
  }
}

RestoredCluster::~RestoredCluster() = default;

std::string RestoredCluster::restore() {
  log_.clear();
  for (const auto& member : members_) {
    if (std::string wrong = member->restore(); !wrong.empty()) return "it cannot be restored: " + wrong;
  }
  simulation_.run_for(kRestoreTime);
  for (const auto& member : members_) member->restart(io::sim::CrashKind::power_loss);
  return {};
}

void RestoredCluster::delay_last_member() {
  members_.back()->cut_power();
  simulation_.run_for(std::chrono::seconds(4));
  members_.back()->restart(io::sim::CrashKind::power_loss);
}

void RestoredCluster::lose_last_founder() {
  simulation_.run_for(std::chrono::milliseconds(simulation_.decisions().below("restore-founder-lost-after", {}, 1000)));
  members_.back()->cut_power();
  simulation_.run_for(std::chrono::seconds(20));
  members_.back()->restart(io::sim::CrashKind::power_loss);
}

void RestoredCluster::restart_all() {
  for (const auto& member : members_) member->restart(io::sim::CrashKind::process_kill);
}

void RestoredCluster::interrupt_start() {
  const std::uint64_t entry_count = simulation_.decisions().below("restore-interrupted-after", {}, 8);
  static_cast<void>(simulation_.run_until([&] { return log_.size() >= entry_count; }, std::chrono::seconds(5)));
  members_[simulation_.decisions().below("restore-interrupted-member", {}, members_.size())]->restart(io::sim::CrashKind::power_loss);
}

bool RestoredCluster::wait_for(bool (RestoredMember::*holds)() const) {
  return simulation_.run_until(
      [&] { return std::all_of(members_.begin(), members_.end(), [holds](const auto& one) { return ((*one).*holds)(); }); },
      kRestoredTimeout);
}

bool RestoredCluster::is_ready() const {
  return std::all_of(members_.begin(), members_.end(), [](const auto& member) { return member->is_ready(); });
}

std::string RestoredCluster::wait_until_ready() {
  if (wait_for(&RestoredMember::is_ready)) return {};
  const auto failed = std::find_if(members_.begin(), members_.end(), [](const auto& member) { return !member->failure().empty(); });
  return "members that were restored from it do not serve: " +
         (failed != members_.end() ? (*failed)->failure() : "no member reported an error");
}

std::string RestoredCluster::stop() {
  for (const auto& member : members_) member->stop();
  return wait_for(&RestoredMember::has_stopped) ? "" : "members that were restored from it do not stop";
}

std::string RestoredCluster::compare_stores() {
  for (const auto& member : members_) member->inspect();
  if (!wait_for(&RestoredMember::has_been_read)) return "the files of the members that were restored from it cannot be read";
  for (const auto& member : members_) {
    if (std::string different = member->difference(); !different.empty()) return "in a member that was restored from it, " + different;
  }
  return {};
}

std::vector<io::Address> RestoredCluster::addresses() const {
  std::vector<io::Address> all;
  all.reserve(members_.size());
  for (std::uint32_t member = 0; member < members_.size(); ++member) all.push_back(client_address(member));
  return all;
}

rpc::Status RestoredCluster::call(std::string_view path, const std::string& request, std::string& response) {
  OperatorCall call;
  rpc::Channel channel(client_.world(), client_address(0), {}, nullptr);
  channel.unary(path, request, {}, call);
  static_cast<void>(simulation_.run_until([&call] { return call.status.has_value(); }, std::chrono::seconds(2)));
  channel.cancel(call);
  response = call.response;
  return call.status.value_or(rpc::Status{rpc::StatusCode::deadline_exceeded, {}});
}

void RestoredCluster::crash_handler(const std::string& member) {
  for (const auto& one : members_) {
    if (one->node().name() != member) continue;
    simulation_.at(one->node().die(), [dead = one.get()] { dead->restart(io::sim::CrashKind::process_kill); });
  }
}

std::string difference_when_restored(const Restoration& backup, std::uint64_t seed) {
  RestoredCluster cluster(backup, seed);
  std::string wrong = cluster.restore();
  if (wrong.empty()) wrong = cluster.wait_until_ready();
  if (wrong.empty()) wrong = cluster.stop();
  return wrong.empty() ? cluster.compare_stores() : wrong;
}

}  // namespace sim
