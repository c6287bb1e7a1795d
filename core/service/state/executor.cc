#include "core/service/state/executor.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/base/varint.h"
#include "core/service/outcome.h"
#include "core/service/protocol.h"
#include "core/service/state/drops.h"

namespace service::inline lockstep_internal {

namespace {

// At most, without the command, the answer and the changes, and with a usual header and usual conditions.
constexpr std::size_t kOutcomeOverheadBytes = 256;
// The log gets no larger request that is refused for lack of room, so retries cannot use up the space that erasures need.
constexpr std::size_t kRefusedRequestBytesMax = 16U << 10U;

// The other commands change a few small rows, and an operator may need them to make space.
bool may_change_much(const Command& command) {
  if (command.kind == CommandKind::tick) return command.payload.empty();
  constexpr std::array kKinds = {CommandKind::call, CommandKind::outbox_result, CommandKind::edit, CommandKind::retry_work,
                                 CommandKind::set_version};
  return std::ranges::contains(kKinds, command.kind);
}

}  // namespace

std::optional<Command> decode_checked(std::string_view bytes) {
  const std::optional<Command> command = decode(bytes);
  if (command && command->kind == CommandKind::outbox_result && !decode_result(*command)) return std::nullopt;
  return command && is_about_crash(command->kind) && !decode_crash_command(bytes) ? std::nullopt : command;
}

base::Status Executor::check(const Command& command) const {
  const Schema& schema = state_.schema();
  const std::string_view name = command.name;
  if (command.kind == CommandKind::set_version) return versions_.check(command, true);
  if (command.kind == CommandKind::call) {
    if (schema.find_write(name) || state_.is_retired(name)) return {};
    return base::fail(base::Code::invalid, "the log holds a call of " + schema.definition().name + "/" + std::string(name) +
                                               ", for which this build has no write handler; run the build that wrote it, and declare "
                                               "new methods with since()");
  }
  // Such an entry was under way when the version rose, and runs no handler.
  if (state_.is_dropped(name)) return {};
  if (command.kind == CommandKind::outbox_result) {
    if (schema.has_handler(WorkKind::result, name)) return {};
    return base::fail(base::Code::invalid, "the log holds a result for the outbox \"" + std::string(name) +
                                               "\", which this build lacks; run the build that wrote it, and raise the service's "
                                               "version when you add an outbox");
  }
  const bool names_handler = command.kind == CommandKind::retry_work || command.kind == CommandKind::resume_fill;
  return names_handler && !schema.has_work_handler(name) ? schema.missing_handler(name) : base::Status();
}

base::Duration Executor::pause_for(const Command& command) const {
  const SlowHandlers& slow = handlers_.slow_handlers();
  if (slow.is_empty()) return {};
  if (command.kind == CommandKind::edit) return slow.pause_for(kEditHandler);
  if (command.kind == CommandKind::tick) {
    const std::optional<Deadline> first = work_.next(command.may_grow());
    return first ? slow.pause_for(first->table) : base::Duration();
  }
  if (command.kind != CommandKind::set_version) return slow.pause_for(command.name);

  base::Duration sum{};
  for (const NamedHook& hook : decode_hooks(command.payload).value_or(std::vector<NamedHook>())) {
    if (hook.version > state_.header().version) sum += slow.pause_for(hook.name);
  }
  return sum;
}

base::Status Executor::evaluate(const replica::Command& logged, const Command& command, RunPlace place, bool is_reported,
                                std::string& record, RowFetch* fetch) {
  const EarlierRules* const earlier = state_.earlier();
  before_ = state_.header();
  state_.changed_header().advance(command.stamp.monotonic);
  state_.schema().definition().run.field_order = earlier != nullptr ? earlier->field_order() : lockstep::detail::FieldOrder::by_number;
  state_.schema().definition().run.fills_whole_indexes = earlier == nullptr;

  Transaction rows = handlers_.begin(fetch);
  if (place == RunPlace::before_log) rows.prepare_outcome(logged.bytes.size() + kOutcomeOverheadBytes, state_.limits());
  answer_.begin_response();
  EntryContext entry{.rows = rows,
                     .earlier = earlier,
                     .command = command,
                     .caller = logged.requester.user,
                     .answer = answer_,
                     .place = place,
                     .index = logged.id.index,
                     .is_reported = is_reported};
  base::Status executed = execute(entry, logged.bytes);
  if (rows.is_abandoned) {
    state_.pending().roll_back_entry(before_);
    handlers_.roll_back();
    return rows.status();
  }
  if (!executed) return executed;
  crashes_.add_skips(entry);
  versions_.forget_finished_tasks();
  ASSERT(!rows.is_abandoned);
  if (!rows.status()) return rows.status();
  const base::Result<bool> is_kept = place == RunPlace::before_log ? keep_if_disks_have_room(entry) : true;
  if (!is_kept) return base::fail(is_kept.error());

  // The entry has the command as it was evaluated. One that is committed is not stored again.
  std::string shorter_tick;
  std::string_view bytes = place == RunPlace::after_commit ? "" : logged.bytes;
  if (entry.is_cut_short) bytes = shorter_tick = encode({command.kind, command.session, entry.step, command.name});
  const bool is_refused_call = command.kind == CommandKind::call && (!*is_kept || entry.reports.refused_bytes > 0);
  if (is_refused_call && command.payload.size() > kRefusedRequestBytesMax) bytes.remove_suffix(command.payload.size());
  const std::size_t command_at = record.size() + 1 + base::varint_size(bytes.size());
  finish(entry, logged.id, bytes, record);
  if (!bytes.empty()) write_stamp(std::span(record).subspan(command_at, bytes.size()), command.stamp);
  return {};
}

base::Result<bool> Executor::keep_if_disks_have_room(EntryContext& entry) {
  if (disk_ == nullptr || !may_change_much(entry.command) || entry.is_known || entry.reports.refused_bytes > 0) return true;
  PendingState& pending = state_.pending();
  const std::size_t unstored_bytes = entry.command.payload.size() + answer_.encoded().size();  // only the log has them
  const std::size_t needed_bytes = pending.rows().row_bytes() + unstored_bytes;
  const std::size_t own_bytes = pending.entry_bytes() + unstored_bytes;

  if (const sqlite::DiskRoom room = disk_->room(); needed_bytes > room.data) {
    pending.reopen_entry();
    const base::Result<RoomKind> kind = usable_room(state_.schema(), pending.rows(), entry.command.kind);
    if (!kind) return base::fail(kind.error());
    const bool only_erases = *kind == &sqlite::DiskRoom::erasure;
    if ((only_erases ? own_bytes : needed_bytes) > room.**kind) {
      refuse_for_disks(entry, only_erases);
      return false;
    }
  }
  disk_->on_admitted(own_bytes);
  return true;
}

void Executor::refuse_for_disks(EntryContext& entry, bool only_erases) {
  PendingState& pending = state_.pending();
  pending.roll_back_entry(before_);
  pending.header().advance(entry.command.stamp.monotonic);
  handlers_.roll_back();
  entry.drop_results();
  const CommandKind kind = entry.command.kind;
  const bool has_client = kind == CommandKind::call || kind == CommandKind::edit;
  entry.answer = Answer::error(only_erases && has_client ? erasure_too_large() : status_of(node::ErrorId::no_space));
  if (kind == CommandKind::set_version)
    entry.log(lockstep::LogLevel::warn, "the service's next version waits, because the disks have no space for what its hooks write", {});
}

// A held copy keeps what its operator may want to look at.
void Executor::erase_dropped_rows(EntryContext& entry) {
  const StoredSchema* const stored = state_.binding_schema();
  if (stored == nullptr) return;
  const Command& command = entry.command;
  if (!state_.logs_outcomes()) return erase_dropped(entry.rows, state_.tables(), *stored, command.name, command.number);
  const std::optional<TableId> table = state_.tables().find(command.name);
  entry.drops_table = table && state_.tables().size(*table) > 0 && stored->is_dropped(command.name) && !state_.header().is_held;
}

void Executor::renumber_skips(base::EntryId id, std::string& record) {
  before_ = state_.header();
  Transaction rows = handlers_.begin();
  const Command no_command;
  answer_.begin_response();
  EntryContext entry{.rows = rows, .earlier = state_.earlier(), .command = no_command, .caller = {}, .answer = answer_};
  state_.crash_tables().forget_entries(rows);
  finish(entry, id, {}, record);
}

void Executor::finish(EntryContext& entry, base::EntryId id, std::string_view command, std::string& record) {
  handlers_.commit(entry);
  PendingState& pending = state_.pending();
  const Header& after = pending.header();
  const std::string header = after.has_decisions_of(before_) ? std::string() : encode(after);
  const auto changes = pending.entry_changes();
  record.reserve(record.size() + command.size() + answer_.encoded().size() + pending.entry_bytes() + 3 * changes.size() + 40);
  append_outcome(record, {.command = command,
                          .build = build_,
                          .based_on = before_.write_count,
                          .write_count = after.write_count - before_.write_count,
                          .wakes_all = entry.wakes_all,
                          .drops_table = entry.drops_table,
                          .header = header,
                          .conditions = entry.conditions,
                          .answer = answer_.encoded()});
  for (const Draft::Change& change : changes) append_change(record, {change.row, change.is_put, change.is_cached});
  pending.end_entry(id, entry.command.kind == CommandKind::set_version || entry.drops_table, std::move(entry.reports));
}

base::Status Executor::execute(EntryContext& entry, std::string_view bytes) {
  const Command& command = entry.command;
  // A member with another build has proposed it.
  if (entry.place == RunPlace::before_log && command.kind != CommandKind::call && !check(command)) return entry.refuse(no_such_handler());

  switch (command.kind) {
    case CommandKind::call: return calls_.call(entry);
    case CommandKind::open_session: calls_.open_session(entry); break;
    case CommandKind::close_session: calls_.close_session(entry); break;
    case CommandKind::edit: return calls_.edit(entry);

    case CommandKind::tick: return work_.tick(entry);
    case CommandKind::outbox_result: return work_.take_result(entry);
    case CommandKind::retry_work: return work_.retry(entry);
    case CommandKind::discard_work: work_.discard(entry); break;
    case CommandKind::release:
    case CommandKind::release_timers: work_.release(command); break;
    case CommandKind::resume_fill: work_.earlier().resume_fill(entry); break;

    case CommandKind::set_version: return versions_.set_version(entry);
    case CommandKind::ignore_tasks: versions_.ignore_tasks(entry); break;
    case CommandKind::erase_dropped: erase_dropped_rows(entry); break;

    case CommandKind::skip:
    case CommandKind::retry:
    case CommandKind::confirm_error: break;  // they have had their effect at the entry that they amend
    case CommandKind::count_crash: crashes_.count_crash(entry, *decode_crash_command(bytes)); break;
    case CommandKind::enable: crashes_.enable(entry); break;
  }
  return {};
}

}  // namespace service
