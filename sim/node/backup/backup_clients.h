// sim/node/backup/backup_clients.h: a run's clients that save backups (backup_plan.h).
#pragma once

#include "sim/node/backup/backup_plan.h"
#include "sim/node/backup/saver.h"
#include "sim/node/client/client_kind.h"

namespace sim::inline lockstep_internal {

class BackupClients final : public ParsingClientKind<SaveLine> {
 public:
  // All references must outlive this object.
  BackupClients(const Plan& plan, BackupChecker& oracle) : ParsingClientKind(plan, parse_save_line), plan_(plan), oracle_(oracle) {}

  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration /*now*/) override {
    if (lines_.has_any()) oracle_.on_committed(entry);
  }
  void at_end(base::Duration /*now*/) override { oracle_.at_end(); }
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  BackupChecker& oracle_;
};

}  // namespace sim
