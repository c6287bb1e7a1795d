#include "core/replica/evaluation.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/replica/command.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace replica::inline lockstep_internal {

// The gate has counted the commands, but their entries may be much larger.
std::uint64_t Evaluation::room_bytes() const {
  const std::uint64_t kept_bytes_max = driver_.options.kept_bytes_max;
  return std::min(driver_.raft().proposal_room(), kept_bytes_max - std::min(kept_bytes_max, driver_.raft().log().size_bytes()));
}

bool Evaluation::may_append() const {
  io::Observer& observer = driver_.world.observer;
  if (driver_.raft().is_handing_over()) observer.reached(base::Mark::proposal_while_handing_over);
  else if (room_bytes() == 0) observer.reached(base::Mark::proposal_beyond_uncommitted);
  else return !announcing_.is_armed();
  return false;
}

Rate Evaluation::append_slice(const Rate& allowance) {
  using Choice = Proposals::Choice;
  using Kind = Evaluator::Verdict::Kind;
  ASSERT(may_append());
  // A command that may pass all the held ones must be found, however often they are released.
  if ((!is_searching_ || proposals_.are_all_held()) && std::exchange(may_release_, false)) proposals_.release_held();
  const raft::Raft& raft = driver_.raft();
  const std::uint64_t entries_max = std::min(allowance.entries, driver_.options.apply_slice_entries);
  const std::uint64_t bytes_max = std::min(allowance.bytes, room_bytes());
  const base::Duration allowed_pause = driver_.options.tick_interval * raft.pause_ticks();
  // The budget only estimates, and knows nothing of what a command computes.
  io::Slice slice(driver_.world.loop.budget());
  const base::Instant began = driver_.world.clock.moment();
  const auto has_taken = [&](base::Duration time) { return driver_.world.clock.moment() - began >= time; };

  raft::Propose batch{.items = {}, .is_admitted = true};
  Rate appended{0, 0};
  base::Result<Evaluator::Verdict> verdict;
  is_cut_short_ = false;
  const auto choose = [&](std::string_view proposed) {
    const bool is_full = appended.entries >= entries_max || appended.bytes >= bytes_max;
    is_cut_short_ = (appended.entries > 0 && (is_full || has_taken(io::kTurnMax))) || !slice.take(io::Work::operation);
    if (is_cut_short_) return Choice::stop;

    const base::Result<DecodedCommand> command = decode_command(proposed);
    ASSERT(command.has_value());  // this member has encoded it, or checked it on arrival
    const base::EntryId id{raft.term(), raft.log().last().index.plus(appended.entries + 1)};
    std::string record(proposed.substr(0, proposed.size() - command->bytes.size()));
    verdict = evaluator_.evaluate({id, command->requester, command->bytes}, allowed_pause, record);
    if (!verdict) return Choice::stop;

    has_needed_pause_ = has_needed_pause_ || verdict->pause > base::Duration();
    switch (verdict->kind) {
      case Kind::append: break;
      case Kind::hold: return Choice::hold;
      case Kind::pause: return Choice::stop;
      case Kind::drop: return Choice::take;
    }
    ++appended.entries;
    appended.bytes += record.size();
    batch.items.push_back({base::EntryKind::command, std::make_shared<const std::string>(std::move(record))});
    return Choice::take;
  };
  proposals_.offer(std::cref(choose));
  is_searching_ = is_cut_short_ && appended.entries == 0;
  if (is_cut_short_ || (may_release_ && proposals_.has_held())) driver_.hurry();

  if (appended.entries > 0) {
    const bool is_refused = driver_.begin_step(std::move(batch)).proposal_refused;
    ASSERT(!is_refused);
    driver_.finish_step();
  }
  if (driver_.is_stopped()) return appended;
  if (!verdict) driver_.on_store_failed(verdict.error());
  else if (verdict->kind == Kind::pause) announce(verdict->pause);
  else if (has_taken(driver_.options.tick_interval)) let_messages_leave();
  return appended;
}

void Evaluation::announce(base::Duration pause) {
  const base::Duration tick = driver_.options.tick_interval;
  driver_.step(raft::AnnouncePause{static_cast<std::uint32_t>(pause / tick + 1)});
  if (!driver_.is_stopped()) let_messages_leave();
}

void Evaluation::let_messages_leave() {
  driver_.world.clock.arm(announcing_, driver_.world.clock.moment() + driver_.options.tick_interval / 20);
}

void Evaluation::on_applied() {
  may_release_ = true;
  if (driver_.leads() && proposals_.has_held()) driver_.hurry();
}

void Evaluation::stop() {
  announcing_.disarm();
  evaluator_.on_ready = [] {};
}

void Evaluation::on_tick() {
  may_release_ = true;
  const bool is_needed = std::exchange(has_needed_pause_, false) || announcing_.is_armed();
  if (!is_needed && driver_.leads() && driver_.raft().pause_ticks() > 0) driver_.step(raft::AnnouncePause{});
}

}  // namespace replica
