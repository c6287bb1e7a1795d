// apps/lockstep/snapshot/pending_work.h: counts the timers and tasks in the rows of a service's backup, and forwards the rows.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/node/restore/row_consumer.h"

namespace lockstep {

class PendingWork final : public node::RowConsumer {
 public:
  explicit PendingWork(node::RowConsumer& next) : next_(next) {}

  base::Status take(const sqlite::RowView& row) override;
  // One line for the operator. It has no count of outbox requests, because a backup does not say which tables are outboxes.
  std::string summary();

 private:
  node::RowConsumer& next_;
  std::map<std::string, std::vector<std::uint64_t>> key_hashes_;  // by table; a superseded row repeats its key
};

}  // namespace lockstep
