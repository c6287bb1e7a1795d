// core/service/state/leader_evaluator.h: decides when a leader may evaluate a command, and gives the replica its entry
// (docs/decisions/0034-outcomes.md).
//
// The *barrier* holds a service's command back unless all of these are true:
//   - Each unapplied entry of the log is one that this leader has evaluated in this term, and none of them changes the schema or the
//     version, or drops a table. So the pending state is exactly the state on which the entry will be applied. A new leader, a configuration, an alarm and
//     a feature level all close the barrier until they are applied, and so does a snapshot that is being installed.
//   - This build has passed the checks of its start, and fits the stored schema.
//   - The pending rows are within their limit.
//   - This member's own crashes are counted. Until then it evaluates only counts.
//
// It also holds a command while the cold rows of its handler are fetched (row_fetch.h).
//
// The node's commands need no evaluation, and pass at any time. Below feature level 23 a service's command only gets its stamp. The first
// rule holds there too, so this leader appends none behind the entry that raises the level.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/replica/evaluator.h"
#include "core/service/state/executor.h"
#include "core/service/state/row_fetch.h"

namespace service::inline lockstep_internal {

class Machine;

class LeaderEvaluator final : public replica::Evaluator {
 public:
  // All references outlive it.
  LeaderEvaluator(const io::World& world, Machine& machine, Executor& executor) : world_(world), machine_(machine), executor_(executor) {}

  // Whether the second rule of the barrier holds.
  bool has_fit_build();
  // Call it when the stored schema may have changed.
  void on_schema() { fits_schema_.reset(); }

  // replica::Evaluator
  base::Result<Verdict> evaluate(const replica::Command& command, base::Duration allowed_pause, std::string& record) override;
  bool logs_outcomes() const override;
  bool lacks_outcome(std::string_view command) const override;

 private:
  struct Abandoned {
    std::unique_ptr<RowFetch> fetch;
    base::Instant at;
  };

  base::Result<Verdict> evaluate_or_fetch(const replica::Command& proposed, const Command& command, std::string& record);
  void keep(std::string_view command, std::unique_ptr<RowFetch> fetch);
  bool knows_state_before(base::EntryId id);
  bool is_able(const Command& command);
  Verdict hold();
  Verdict stamp(const replica::Command& proposed, const Command& command, std::string& record);

  const io::World& world_;
  Machine& machine_;
  Executor& executor_;
  std::optional<bool> fits_schema_;
  std::unique_ptr<RowFetch> idle_fetch_;          // for the next command, which then needs no allocation
  std::map<std::uint64_t, Abandoned> abandoned_;  // by the hash of their commands
  base::Instant swept_at_;
  base::EntryId last_stamped_;  // below feature level 23: the last entry that has passed the barrier, unless it sets the version
};

}  // namespace service
