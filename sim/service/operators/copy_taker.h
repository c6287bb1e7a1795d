// sim/service/operators/copy_taker.h: an operator who keeps saving backups of all members, and runs an archiver. Its machine has no faults.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/archiver.h"
#include "core/rpc/client.h"
#include "io/sim/node.h"
#include "sim/alarms.h"

namespace sim::service::inline lockstep_internal {

struct CopyPlan {
  std::vector<io::Address> members;
  base::Duration archiver_delay{};
  base::Duration base_interval{};  // 0: the default
  base::Duration end{};            // since the start of the run
  std::function<void(std::uint32_t member, const std::string& backup)> on_backup;
  // Called once, after the end, with the files by their names.
  std::function<void(std::map<std::string, std::string> files)> on_archive;
};

class CopyTaker final : public io::sim::Program, private io::Completion, private rpc::ClientCall {
 public:
  CopyTaker(io::sim::Node& node, CopyPlan plan);
  CopyTaker(const CopyTaker&) = delete;
  CopyTaker& operator=(const CopyTaker&) = delete;
  ~CopyTaker() override;

 private:
  void save_backup();
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  void on_refused(const std::string& /*why*/) {}
  void complete(base::Status status) override;

  const io::World& world_;
  const CopyPlan plan_;
  Alarms alarms_;
  std::optional<archive::Archiver> archiver_;
  std::unique_ptr<rpc::Channel> channel_;
  std::uint32_t backup_count_ = 0;  // those that were requested
  std::string backup_;
};

}  // namespace sim::service
