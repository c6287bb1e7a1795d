#include "core/service/leader/drop_eraser.h"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "core/service/state/drops.h"

namespace service::inline lockstep_internal {

namespace {

constexpr base::Duration kRestAfterErasing = std::chrono::milliseconds(4);

// Returns nullopt if there is nothing to erase now.
std::optional<std::string> next_erase_command(const Machine& machine) {
  const StoredSchema* const stored = machine.stored_schema();
  if (stored == nullptr || !machine.state().logs_outcomes() || !machine.has_accepted_build()) return std::nullopt;
  if (machine.header().is_held || machine.alarms().is_active(etcdserverpb::CORRUPT)) return std::nullopt;
  const std::vector<TableId> tables = unerased_tables(machine.tables(), *stored);
  if (tables.empty()) return std::nullopt;
  return encode({CommandKind::erase_dropped, 0, 0, machine.tables().name(tables.front())});
}

}  // namespace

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
  const std::optional<std::string> command = next_erase_command(machine);
  if (!command || !step_.propose_in_term(*command))
    context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.election_timeout);
}

}  // namespace service
