#include "core/service/state/leader_evaluator.h"

#include <chrono>
#include <span>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/mark.h"
#include "core/service/evolution/comparison.h"
#include "core/service/outcome.h"
#include "core/service/state/machine.h"

namespace service::inline lockstep_internal {

namespace {

// What would change if an evaluation touched the applied state.
auto applied_marks(const Machine& machine) {
  const StoredSchema* const stored = machine.stored_schema();
  return std::tuple(machine.header().write_count, machine.tables().next_row(), stored != nullptr ? stored->generation : 0);
}

// The others are rare, or run many handlers.
bool may_be_abandoned(const Command& command) {
  return command.kind == CommandKind::call || command.kind == CommandKind::tick || command.kind == CommandKind::outbox_result;
}

}  // namespace

bool LeaderEvaluator::logs_outcomes() const { return machine_.state().logs_outcomes(); }

bool LeaderEvaluator::lacks_outcome(std::string_view command) const { return is_service_command(command) && !has_outcome(command); }

bool LeaderEvaluator::knows_state_before(base::EntryId id) {
  const PendingState& pending = machine_.store().pending();
  if (!pending.is_empty()) return pending.is_followed_by(id);
  return machine_.applied().next() == id.index || (last_stamped_.term == id.term && last_stamped_.index.next() == id.index);
}

bool LeaderEvaluator::is_able(const Command& command) {
  if (!machine_.own_crashes().are_all_counted() && command.kind != CommandKind::count_crash) return false;
  return has_fit_build() && machine_.store().pending().rows().memory_bytes() < machine_.state().limits().pending_bytes_max;
}

bool LeaderEvaluator::has_fit_build() {
  if (!machine_.has_accepted_build()) return false;
  // The schemas in the log were only checked as earlier ones. A member that does not fit the last of them stops before it serves.
  if (!fits_schema_) {
    const StoredSchema* const stored = machine_.stored_schema();
    fits_schema_ = stored == nullptr || machine_.build_check().skipped().schema || check_fit(*stored, machine_.declared_schema());
  }
  return *fits_schema_;
}

base::Result<replica::Evaluator::Verdict> LeaderEvaluator::evaluate(const replica::Command& proposed, base::Duration allowed_pause,
                                                                    std::string& record) {
  ASSERT(!has_outcome(proposed.bytes));
  if (!is_service_command(proposed.bytes)) {
    record.append(proposed.bytes);
    return Verdict{};
  }
  if (!knows_state_before(proposed.id)) return hold();
  std::optional<Command> command = decode_checked(proposed.bytes);
  ASSERT(command.has_value());  // this member has encoded it, or checked it on arrival
  if (!is_able(*command)) return hold();
  command->stamp = {world_.clock.now(), world_.clock.wall_now()};
  if (!logs_outcomes()) return stamp(proposed, *command, record);

  if (!machine_.store().pending().is_empty()) world_.observer.reached(base::Mark::service_reads_pending);
  const State::Evaluation evaluation(machine_.state());
  const base::Duration pause = executor_.pause_for(*command);
  if (pause > allowed_pause) {
    world_.observer.reached(base::Mark::service_waits_for_heartbeats);
    return Verdict{Verdict::Kind::pause, pause};
  }
  base::Result<Verdict> verdict = evaluate_or_fetch(proposed, *command, record);
  if (verdict) verdict->pause = pause;
  return verdict;
}

base::Result<replica::Evaluator::Verdict> LeaderEvaluator::evaluate_or_fetch(const replica::Command& proposed, const Command& command,
                                                                             std::string& record) {
  if (const auto earlier = abandoned_.empty() ? abandoned_.end() : abandoned_.find(base::hash64(proposed.bytes));
      earlier != abandoned_.end()) {
    if (earlier->second.fetch->is_fetching()) return hold();
    idle_fetch_ = std::move(abandoned_.extract(earlier).mapped().fetch);
  }
  if (idle_fetch_ == nullptr) idle_fetch_ = std::make_unique<RowFetch>(machine_.state().limits(), [this] { on_ready(); });

  const auto applied_before = applied_marks(machine_);
  RowFetch* const fetch = may_be_abandoned(command) ? idle_fetch_.get() : nullptr;
  const base::Status evaluated = executor_.evaluate(proposed, command, RunPlace::before_log, true, record, fetch);
  ASSERT(applied_marks(machine_) == applied_before);
  if (machine_.fetch_cold_rows(*idle_fetch_)) {
    keep(proposed.bytes, std::move(idle_fetch_));
    return hold();
  }
  if (evaluated) return Verdict{Verdict::Kind::append};
  machine_.store().pending().clear();
  return base::fail(evaluated.error());
}

// The replica does not say when it drops a command.
void LeaderEvaluator::keep(std::string_view command, std::unique_ptr<RowFetch> fetch) {
  constexpr base::Duration kKeptTime = std::chrono::seconds(30);
  const base::Instant now = world_.clock.now();
  if (now - swept_at_ >= kKeptTime) {
    std::erase_if(abandoned_, [this](const auto& one) { return one.second.at < swept_at_ && !one.second.fetch->is_fetching(); });
    swept_at_ = now;
  }
  abandoned_[base::hash64(command)] = {std::move(fetch), now};
}

replica::Evaluator::Verdict LeaderEvaluator::hold() {
  world_.observer.reached(base::Mark::service_barrier_holds);
  return {Verdict::Kind::hold};
}

replica::Evaluator::Verdict LeaderEvaluator::stamp(const replica::Command& proposed, const Command& command, std::string& record) {
  if (!executor_.check(command)) return {Verdict::Kind::drop};
  record.append(proposed.bytes);
  write_stamp(std::span(record).last(proposed.bytes.size()), command.stamp);
  last_stamped_ = command.kind != CommandKind::set_version ? proposed.id : base::EntryId();
  return {};
}

}  // namespace service
