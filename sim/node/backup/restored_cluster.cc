#include "sim/node/backup/restored_cluster.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/node/server/options.h"
#include "core/node/server/server.h"
#include "io/sim/simulation.h"
#include "sim/addresses.h"
#include "sim/oracles/left_store.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::uint64_t kRestoredSegmentBytes = 1U << 20U;  // the WAL fills each segment with zeros
constexpr base::Duration kRestoredTimeout = std::chrono::seconds(30);
constexpr base::Duration kRestoreTime = std::chrono::hours(1);  // an upper limit for the restore's disk time

struct Patient final : node::RestoreTimeouts {
  bool is_over() override { return false; }
};

class RestoredMember final : private node::ServerListener, private io::Completion, private LeftStoreListener {
 public:
  RestoredMember(io::sim::Node& node, node::Config config, const Restoration& backup)
      : node_(node), config_(std::move(config)), backup_(backup), rows_(backup.make_rows()) {
    tuning_.log_segment_bytes = kRestoredSegmentBytes;
  }

  ~RestoredMember() { node_.end(); }

  // Returns what went wrong, or an empty string.
  std::string restore() {
    Patient patience;
    const base::Status restored =
        backup_.restore(node_.world(), {node::initial_ids(config_), node::store_options(tuning_), node::log_options(tuning_)}, patience);
    if (!restored) return restored.error().detail;
    return {};
  }
  void lose_power() {
    static_cast<void>(node_.crash(io::sim::CrashKind::power_loss));
    node_.restart();
  }
  void start() {
    node::ServerListener& listener = *this;
    server_ = std::make_unique<node::Server>(node_.world(), backup_.make_application(node_.world(), config_, tuning_), listener);
    server_->start();
  }
  void stop() { server_->stop(*this); }
  // Reads the member's files. Requires: its process has ended.
  void inspect() {
    static_cast<void>(node_.crash(io::sim::CrashKind::process_kill));
    server_.reset();
    node_.restart();
    LeftStoreListener& listener = *this;
    store_ = std::make_unique<LeftStore>(node_.world(), *rows_, listener);
  }

  bool is_ready() const { return is_ready_; }
  bool has_stopped() const { return has_stopped_; }
  bool has_been_read() const { return read_.has_value(); }
  const std::string& failure() const { return failure_; }  // empty: none
  std::string difference() const { return *read_ ? rows_->difference() : read_->error().detail; }

 private:
  void on_ready() override { is_ready_ = true; }
  void on_failed(const base::Error& error) override { failure_ = error.detail; }
  void complete(base::Status) override { has_stopped_ = true; }
  void on_store_read(base::Status status) override { read_ = std::move(status); }

  io::sim::Node& node_;
  const node::Config config_;
  node::Tuning tuning_;
  const Restoration& backup_;
  std::unique_ptr<node::Server> server_;
  const std::unique_ptr<RestoredRows> rows_;
  std::unique_ptr<LeftStore> store_;
  bool is_ready_ = false;
  bool has_stopped_ = false;
  std::string failure_;
  std::optional<base::Status> read_;
};

class RestoredCluster {
 public:
  RestoredCluster(const Restoration& backup, std::uint64_t seed) : simulation_(seed) {
    node::Config config;
    config.initial_cluster.clear();
    const auto size = static_cast<std::uint32_t>(1 + seed % kRestoredMax);
    for (std::uint32_t member = 0; member < size; ++member) config.initial_cluster.push_back({member_name(member), {peer_url(member)}});
    for (std::uint32_t member = 0; member < size; ++member) {
      config.name = member_name(member);
      config.initial_advertise_peer_urls = {peer_url(member)};
      config.advertise_client_urls = {client_url(member)};
      config.listen_client = {client_address(member)};
      config.listen_peer = {peer_address(member)};
      members_.push_back(std::make_unique<RestoredMember>(simulation_.add_node(config.name), config, backup));
    }
  }

  std::string run() {
    for (const auto& member : members_) {
      if (std::string wrong = member->restore(); !wrong.empty()) return "it cannot be restored: " + wrong;
    }
    simulation_.run_for(kRestoreTime);
    for (const auto& member : members_) member->lose_power();
    for (const auto& member : members_) member->start();
    if (!wait_for(&RestoredMember::is_ready)) return "members that were restored from it do not serve: " + failure();
    for (const auto& member : members_) member->stop();
    if (!wait_for(&RestoredMember::has_stopped)) return "members that were restored from it do not stop";
    for (const auto& member : members_) member->inspect();
    if (!wait_for(&RestoredMember::has_been_read)) return "the files of the members that were restored from it cannot be read";
    for (const auto& member : members_) {
      if (std::string different = member->difference(); !different.empty()) return "in a member that was restored from it, " + different;
    }
    return {};
  }

 private:
  bool wait_for(bool (RestoredMember::*is_there)() const) {
    return simulation_.run_until(
        [&] {
          for (const auto& member : members_) {
            if (!((*member).*is_there)()) return false;
          }
          return true;
        },
        kRestoredTimeout);
  }
  std::string failure() const {
    for (const auto& member : members_) {
      if (!member->failure().empty()) return member->failure();
    }
    return "no member reported an error";
  }

  io::sim::Simulation simulation_;
  std::vector<std::unique_ptr<RestoredMember>> members_;
};

}  // namespace

std::string difference_when_restored(const Restoration& backup, std::uint64_t seed) { return RestoredCluster(backup, seed).run(); }

}  // namespace sim
