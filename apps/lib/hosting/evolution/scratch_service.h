// apps/lib/hosting/evolution/scratch_service.h: a service's state machine on a temporary copy of a backup, without a cluster. It delivers nothing.
//
// Its calls block. It is made for a process of its own, which ends without closing the store.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "apps/lib/archive/commands.h"
#include "core/service/backup/backup_file.h"
#include "core/service/state/machine.h"
#include "io/real/world.h"

namespace hosting::evolution::inline lockstep_internal {

class ScratchService final : private replica::StateMachineListener, private io::Completion {
 public:
  // `directory` is empty, and outlives it.
  ScratchService(const io::real::DataDirectory& directory, const archive::Application& application);

  // Copies the rows, and opens them as a member would. The state is then that of a running cluster with the newest feature level.
  base::Status open(const service::BackupFile& backup, const std::function<void(std::uint64_t done, std::uint64_t all)>& on_progress);

  service::Machine& machine() { return static_cast<service::Machine&>(application_->machine()); }
  // Cluster time advances by a microsecond with each command.
  base::Status apply(std::string command);
  // Call it between reads. It lets the store write, and frees what earlier reads have returned.
  base::Status end_turn_if_long();

 private:
  void on_durable(const base::StoreMark& /*mark*/) override {}
  void on_room() override {}
  void on_failed(const base::Error& error) override { status_ = base::fail(error); }
  void complete(base::Status status) override { status_ = std::move(status); }
  base::Status found_cluster();

  io::real::RealWorld world_;
  const std::unique_ptr<node::Application> application_;
  std::optional<base::Status> status_;  // the result of opening the store; nullopt while it opens
  base::Instant now_;
};

}  // namespace hosting::evolution
