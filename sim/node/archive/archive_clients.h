// sim/node/archive/archive_clients.h: runs an archiver (core/archive) as a client, with faults of its own machine.
//
// It must catch up with the cluster after the faults, and then stops. The oracle gets its files as they were after one of its crashes, and
// what a power loss at the end would leave of them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/node/archive/archive_oracle.h"
#include "sim/node/archive/archive_plan.h"
#include "sim/node/client/client_kind.h"

namespace sim::inline lockstep_internal {

// Returns the files by their names. Requires: the disk has no faults.
std::map<std::string, std::string> files_on(io::Disk& disk);

class ArchiveClients final : public ClientKind {
 public:
  // `make` creates the application that replays the archive. `plan` and `findings` outlive this.
  ArchiveClients(const Plan& plan, MakeApplication make, Findings& findings) : plan_(plan), oracle_(plan.seed, std::move(make), findings) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return client_ == client; }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void configure(node::Config& config) const override { config.has_log_api = config.has_log_api || client_.has_value(); }
  void on_committed(const base::Entry& entry, base::Duration now) override;
  void on_applied(base::LogIndex index, const base::Hash128& state) override;
  void at_end(base::Duration now) override;
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  class Process;

  const ArchiveLine* start_line() const;
  void replace_directory(io::Disk& disk);
  std::int64_t true_time_of(const archive::Header& base) const;
  void record_position(const archive::Position& position);
  ArchiveCopy copy(std::map<std::string, std::string> files) const;

  const Plan& plan_;
  ArchiveOracle oracle_;
  std::optional<std::uint32_t> client_;  // a run has at most one
  std::vector<ArchiveLine> lines_;
  io::sim::Node* node_ = nullptr;
  base::WallTime epoch_;  // the archiver's clock at the start of the run
  base::LogIndex committed_in_faults_;
  archive::Position reported_;
  std::vector<archive::Header> bases_;  // that the archiver has reported, oldest first
  std::optional<ArchiveCopy> after_crash_;
  base::Duration clock_error_{};
  bool is_replacement_due_ = false;
  std::map<std::string, std::string> bucket_;  // the sealed files of the earlier directories
  bool is_finished_ = false;
};

}  // namespace sim
