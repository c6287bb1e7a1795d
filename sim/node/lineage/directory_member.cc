#include "sim/node/lineage/directory_member.h"

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/format.h"
#include "core/node/ids.h"
#include "core/node/server/options.h"
#include "core/node/server/server.h"
#include "core/peer/bootstrap_check.h"
#include "io/forwarding_disk.h"
#include "sim/addresses.h"

namespace sim::inline lockstep_internal {

namespace {

// A directory of another disk.
class DirectoryDisk final : public io::ForwardingDisk {
 public:
  DirectoryDisk(io::Disk& disk, std::string root) : ForwardingDisk(disk), root_(std::move(root)) {}

  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view path) override {
    return ForwardingDisk::open_log_file(below(path));
  }
  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override {
    return ForwardingDisk::open_page_file(below(path), mode);
  }
  base::Status create_directory(std::string_view path) override { return ForwardingDisk::create_directory(below(path)); }
  base::Status rename(std::string_view from, std::string_view to) override { return ForwardingDisk::rename(below(from), below(to)); }
  base::Status remove(std::string_view path) override { return ForwardingDisk::remove(below(path)); }
  base::Result<bool> exists(std::string_view path) override { return ForwardingDisk::exists(below(path)); }
  base::Result<std::vector<std::string>> list(std::string_view directory) override { return ForwardingDisk::list(below(directory)); }
  base::Status sync_directory(std::string_view directory) override { return ForwardingDisk::sync_directory(below(directory)); }

  const std::string& root() const { return root_; }

 private:
  std::string below(std::string_view path) const { return path.empty() ? root_ : root_ + "/" + std::string(path); }

  const std::string root_;
};

node::Config config_of(std::uint32_t machine, const DataDirectory& directory, bool awaits_founding) {
  node::Config config;
  config.awaits_founding = awaits_founding;
  if (awaits_founding) config.admin_socket = admin_address(machine);
  config.name = member_name(machine);
  config.listen_client = {client_address(machine)};
  config.listen_peer = {peer_address(machine)};
  config.advertise_client_urls = {client_url(machine)};
  config.initial_advertise_peer_urls = {peer_url(machine)};
  config.initial_cluster.clear();
  for (std::uint32_t one = 0; one < directory.listed_count; ++one) config.initial_cluster.push_back({member_name(one), {peer_url(one)}});
  config.is_joining = directory.is_joining;
  config.force_new_cluster = directory.is_forced;
  config.strict_reconfig_check = false;
  config.election_timeout = std::chrono::milliseconds(500);
  return config;
}

class DirectoryMember final : public io::sim::Program, io::Observer, io::Job, node::RestoreTimeouts, node::ServerListener {
 public:
  DirectoryMember(const io::World& world, std::uint32_t machine, Site& site, const LineageApplication& application, MemberHost& host)
      : site_(site),
        application_(application),
        host_(host),
        directory_(site.current.at(machine)),
        history_(directory_->history),
        config_(config_of(machine, *directory_, site.awaits_founding)),
        is_first_start_(directory_->path.empty()),
        machine_(world),
        // A crash leaves an unfinished restore behind, and the operator begins again in another directory.
        disk_(world.disk, is_first_start_ ? "data-" + std::to_string(++site.path_count) : directory_->path),
        world_{world.clock, world.loop, disk_, world.network, world.random, world.workers, *this},
        queue_(world.workers.open_queue("restore")) {
    tuning_.log_segment_bytes = 64U << 10U;
    tuning_.state_check_interval = std::chrono::seconds(1);
    queue_->submit(*this);
  }
  void check_invariants() const override {
    if (server_) server_->check_invariants();
  }

 private:
  void run() override {
    if (!is_first_start_) return;
    status_ = disk_.create_directory("");
    if (status_) status_ = machine_.disk.sync_directory("");
    if (!status_ || directory_->backup == 0) return;
    const node::RestoreTarget target{node::initial_ids(config_), node::store_options(tuning_), node::log_options(tuning_)};
    status_ = application_.restore(world_, directory_->backup, target, *this);
  }

  void finished() override {
    if (!status_) return host_.on_failed(status_.error());
    directory_->path = disk_.root();
    // The scenario itself decides which members must serve.
    host_.on_ready();
    node::ServerListener& listener = *this;
    server_.emplace(world_, application_.make(world_, config_, tuning_), listener).start();
  }

  bool is_over() override { return false; }

  void on_identified(base::MemberId /*member*/) override {
    if (config_.force_new_cluster && directory_->drops_flag_early) directory_->is_forced = false;
  }

  void on_ready() override {
    if (directory_->has_stopped && directory_->listed_count == 1) report("serves again, although another history had called it");
    if (directory_->fate == DataDirectory::Fate::waits) report("serves with an empty data directory, although another member has data");
    if (directory_->backup != 0 || directory_->was_forced) {
      if (const std::string fault = application_.fault_after_resumption(server_->metrics()); !fault.empty()) report(fault);
    }
    directory_->has_served = true;
    if (config_.force_new_cluster) directory_->is_forced = false;
  }

  void on_failed(const base::Error& error) override {
    if (directory_->fate == DataDirectory::Fate::waits && peer::is_already_bootstrapped(error)) return;
    // It has found no cluster to join, and its supervisor restarts it.
    if (directory_->fate == DataDirectory::Fate::waits && directory_->is_joining)
      return host_.on_failed({base::Code::unavailable, error.detail});
    if (!error.detail.starts_with("lineage mismatch")) return host_.on_failed(error);
    if (directory_->fate == DataDirectory::Fate::serves) report("stopped, although its history has a majority: " + error.detail);
    directory_->has_stopped = true;
  }

  void on_removed(const base::Error& /*why*/) override {
    if (directory_->fate != DataDirectory::Fate::any) report("stopped as removed, although its own history has not removed it");
  }

  void on_event(const io::Event& event) override {
    const auto* const appended = std::get_if<io::Appended>(&event);
    if (appended == nullptr || appended->kind != base::EntryKind::command) return;
    const std::uint32_t first = site_.history_of_command.try_emplace(base::hash128(appended->bytes), history_).first->second;
    if (first == history_) return;
    report(base::format("belongs to history {}, but appended entry {} of history {}", history_, to_text(appended->id.index), first));
  }

  void reached(base::Mark mark) override { machine_.observer.reached(mark); }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    machine_.observer.log(level, message, fields);
  }

  void report(const std::string& what) { site_.findings.safety(kLineageOracle, "member " + config_.name + " " + what); }

  Site& site_;
  const LineageApplication& application_;
  MemberHost& host_;
  const std::shared_ptr<DataDirectory> directory_;
  const std::uint32_t history_;  // --force-new-cluster changes that of the directory, but only for later processes
  const node::Config config_;
  const bool is_first_start_;
  node::Tuning tuning_;
  const io::World& machine_;
  DirectoryDisk disk_;
  const io::World world_;
  const std::unique_ptr<io::WorkQueue> queue_;
  base::Status status_;
  std::optional<node::Server> server_;
};

// The process of a machine without a data directory.
class NoMember final : public io::sim::Program {
 public:
  explicit NoMember(MemberHost& host) { host.on_ready(); }
};

}  // namespace

std::unique_ptr<io::sim::Program> start_directory_member(io::sim::Node& node, std::uint32_t machine, Site& site,
                                                         const LineageApplication& application, MemberHost& host) {
  if (site.current.at(machine) == nullptr) return std::make_unique<NoMember>(host);
  return std::make_unique<DirectoryMember>(node.world(), machine, site, application, host);
}

}  // namespace sim
