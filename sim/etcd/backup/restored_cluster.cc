#include "sim/etcd/backup/restored_cluster.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/etcd/restore/restore.h"
#include "core/etcd/server/options.h"
#include "core/etcd/server/server.h"
#include "io/sim/simulation.h"
#include "sim/addresses.h"
#include "sim/oracles/left_store.h"
#include "storage/bbolt/page.h"

namespace sim::etcd {

namespace {

constexpr std::uint64_t kRestoredMax = 3;
constexpr std::uint64_t kRestoredSegmentBytes = 1U << 20U;  // the WAL fills each segment with zeros
constexpr base::Duration kRestoredTimeout = std::chrono::seconds(30);
constexpr base::Duration kRestoreTime = std::chrono::hours(1);  // an upper limit for the restore's disk time

struct Patient final : ::etcd::RestoreTimeouts {
  bool is_over() override { return false; }
};

class RestoredMember final : private ::etcd::ServerListener, private io::Completion, private LeftStoreListener {
 public:
  RestoredMember(io::sim::Node& node, ::etcd::ServerConfig config) : node_(node), config_(std::move(config)) {}

  ~RestoredMember() { node_.end(); }

  // Returns what went wrong, or an empty string.
  std::string restore(const std::string& bytes) {
    bbolt::MemorySource source(bytes);
    const base::Result<::etcd::BackupFile> file = ::etcd::BackupFile::open(source);
    if (!file) return file.error().detail;
    const ::etcd::RestorePlan plan{::etcd::initial_ids(config_), 0, ::etcd::store_options(config_.tuning),
                                   ::etcd::log_options(config_.tuning)};
    Patient patience;
    const auto restored = ::etcd::restore_member(node_.world().disk, node_.world().random, *file, plan, patience);
    if (!restored) return restored.error().detail;
    return {};
  }
  void lose_power() {
    static_cast<void>(node_.crash(io::sim::CrashKind::power_loss));
    node_.restart();
  }
  void start() {
    ::etcd::ServerListener& listener = *this;
    server_ = std::make_unique<::etcd::Server>(node_.world(), config_, listener);
    server_->start();
  }
  void stop() { server_->stop(*this); }
  // Reads the member's files. Requires: its process has ended.
  void inspect() {
    static_cast<void>(node_.crash(io::sim::CrashKind::process_kill));
    server_.reset();
    node_.restart();
    LeftStoreListener& listener = *this;
    store_ = std::make_unique<LeftStore>(node_.world(), rows_, listener);
  }

  bool is_ready() const { return is_ready_; }
  bool has_stopped() const { return has_stopped_; }
  bool has_been_read() const { return read_.has_value(); }
  const std::string& failure() const { return failure_; }  // empty: none
  std::string difference(const KvOracle& answers, base::LogIndex applied) const {
    if (!*read_) return read_->error().detail;
    // The member removes the backup's compacted rows in the background, so some may remain.
    return answers.fault_in(rows_, applied, StoredRows::Removal::under_way);
  }

 private:
  void on_ready() override { is_ready_ = true; }
  void on_failed(const base::Error& error) override { failure_ = error.detail; }
  void complete(base::Status) override { has_stopped_ = true; }
  void on_store_read(base::Status status) override { read_ = std::move(status); }

  io::sim::Node& node_;
  const ::etcd::ServerConfig config_;
  std::unique_ptr<::etcd::Server> server_;
  StoredRows rows_;
  std::unique_ptr<LeftStore> store_;
  bool is_ready_ = false;
  bool has_stopped_ = false;
  std::string failure_;
  std::optional<base::Status> read_;
};

class RestoredCluster {
 public:
  explicit RestoredCluster(std::uint64_t seed) : simulation_(seed) {
    ::etcd::ServerConfig config;
    config.tuning.log_segment_bytes = kRestoredSegmentBytes;
    config.initial_cluster.clear();
    const auto size = static_cast<std::uint32_t>(1 + seed % kRestoredMax);
    for (std::uint32_t member = 0; member < size; ++member) config.initial_cluster.push_back({member_name(member), {peer_url(member)}});
    for (std::uint32_t member = 0; member < size; ++member) {
      config.name = member_name(member);
      config.initial_advertise_peer_urls = {peer_url(member)};
      config.advertise_client_urls = {client_url(member)};
      config.listen_client = {client_address(member)};
      config.listen_peer = {peer_address(member)};
      members_.push_back(std::make_unique<RestoredMember>(simulation_.add_node(config.name), config));
    }
  }

  std::string run(const std::string& bytes, const KvOracle& answers, base::LogIndex applied) {
    for (const auto& member : members_) {
      if (std::string wrong = member->restore(bytes); !wrong.empty()) return "it cannot be restored: " + wrong;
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
      if (std::string different = member->difference(answers, applied); !different.empty())
        return "in a member that was restored from it, " + different;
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

std::string difference_when_restored(std::string bytes, const KvOracle& answers, base::LogIndex applied, std::uint64_t seed) {
  // The file has two meta pages, so a restore must survive damage to one.
  if (const std::uint64_t damaged = seed / kRestoredMax % (bbolt::kMetaCount + 1); damaged < bbolt::kMetaCount) {
    bytes[damaged * bbolt::kPageBytes + bbolt::kHeaderBytes] ^= 1;
  }
  return RestoredCluster(seed).run(bytes, answers, applied);
}

}  // namespace sim::etcd
