#include "core/service/leader/drop_eraser.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include "core/service/state/drops.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::uint64_t kErasedTimersPerStep = 8;  // each may be read from the disk
constexpr base::Duration kRestAfterErasing = std::chrono::milliseconds(4);

}  // namespace

std::optional<std::string> next_erase_command(const Machine& machine, const Limits& limits) {
  const StoredSchema* const stored = machine.stored_schema();
  if (stored == nullptr || machine.alarms().is_active(etcdserverpb::CORRUPT)) return std::nullopt;
  if (machine.header().is_held) return std::nullopt;  // a held copy keeps what its operator may want to look at
  const std::vector<TableId> tables = unerased_tables(machine.tables(), *stored);
  if (tables.empty()) return std::nullopt;
  const std::string& name = machine.tables().name(tables.front());
  const std::uint64_t rows = limits.erased_rows_per_step;
  return encode({CommandKind::erase_dropped, 0, has_deadlines(*stored, name) ? std::min(kErasedTimersPerStep, rows) : rows, name});
}

void DropEraser::on_leader(base::MemberId leader) {
  if (!is_stopped_ && leader == context_.machine.member()) pause_erasing();
}

void DropEraser::stop() {
  is_stopped_ = true;
  step_.cancel();
  timer_.disarm();
}

void DropEraser::pause_erasing() { context_.world.clock.arm(timer_, context_.world.clock.now() + kRestAfterErasing); }

void DropEraser::on_timer() {
  const Machine& machine = context_.machine;
  if (context_.is_stopped || context_.leadership.leader() != machine.member() || step_.is_pending()) return;
  const bool may_propose = machine.has_accepted_build();
  const std::optional<std::string> command = may_propose ? next_erase_command(machine, context_.limits) : std::nullopt;

  // A row that goes may cost the store a whole page, which is far more than its step costs the loop.
  if (command && machine.backend().newest_batch() > machine.backend().stored_batch() + 1) return pause_erasing();
  if (!command || !step_.propose_in_term(*command))
    context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.election_timeout);
}

}  // namespace service
