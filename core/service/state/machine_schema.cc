// The part of the machine (machine.h) that stores the schema, and applies the rules that depend on it.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/answer.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "core/service/evolution/comparison.h"
#include "core/service/protocol.h"
#include "core/service/state/drops.h"
#include "core/service/state/edits.h"
#include "core/service/state/machine.h"
#include "core/service/state/sessions.h"

namespace service::inline lockstep_internal {

bool Machine::stores_schema() const { return members().level() >= node::Level::stored_schema; }

// The comparison makes every build agree with a stored schema on these two. Without one, the version says that all members declare them.
bool Machine::is_dropped(std::string_view table) const {
  if (binding_schema() != nullptr) return binding_schema()->is_dropped(table);
  const StoredTable* const declared = declared_.find(table);
  return declared != nullptr && declared->dropped_since <= header().version;
}

bool Machine::is_retired(std::string_view method) const {
  if (binding_schema() != nullptr) return binding_schema()->is_retired(method);
  const auto declared = declared_.writes.find(method);
  return declared != declared_.writes.end() && declared->second.until <= header().version;
}

void Machine::report_schema() const {
  if (watch_ != nullptr) watch_->on_schema(stored_schema() != nullptr ? to_text(*stored_schema()) : "");
}

// --- versions that are too old ------------------------------------------------------------------------

std::uint64_t Machine::too_old_version() const {
  return is_too_old(header().version, stored_schema(), declared_) ? header().version : held_version_;
}

// A member that joins reads the log from its start. This build may have deleted the hooks up to its oldest version.
bool Machine::sets_too_old_version(const Command& command) const {
  if (command.number <= header().version || command.name != declared_.service) return false;
  const base::Result<StoredSchema> next = parse_schema(schema_in(command.payload));
  const auto is_deleted = [this](const NamedHook& hook) {
    return hook.version > header().version && hook.version <= declared_.oldest_version &&
           find_hook(schema_.definition(), hook.name) == nullptr;
  };
  return is_too_old(command.number, next ? &*next : nullptr, declared_) ||
         std::ranges::any_of(decode_hooks(command.payload).value_or(std::vector<NamedHook>()), is_deleted);
}

base::Result<bool> Machine::admit(const Request& request) {
  if (header().version < declared_.oldest_version && declared_.oldest_version > 1 && too_old_version() == 0) {
    const std::optional<Command> command = decode(request.command.bytes);
    if (command && command->kind == CommandKind::set_version && sets_too_old_version(*command)) held_version_ = command->number;
  }
  if (too_old_version() == 0) return crash_gate_.admit(request);
  if (request.self != base::MemberId::none) return false;

  // The replay of an archive can get no snapshot.
  return base::fail(base::Code::invalid, too_old(too_old_version(), declared_.oldest_version).change +
                                             "; use an earlier build for this part of the archive, or begin at a later base with --from");
}

// --- storing a schema ---------------------------------------------------------------------------------

// The leader has made the command from its state, which other entries may have changed since.
bool Machine::takes_effect(const StoredSchema& next) const {
  const std::uint64_t generation = stored_schema() != nullptr ? stored_schema()->generation : 0;
  return next.generation == generation + 1 && next.version >= header().version && !is_version_frozen() &&
         !drop_obstacle(schema_, tables(), stored_schema(), next);
}

base::Status Machine::check_version(const Command& command) const {
  const std::string_view text = schema_in(command.payload);
  const base::Result<StoredSchema> next = parse_schema(text);
  if (!text.empty() && (!next || next->version != command.number)) return check(std::nullopt);
  // Such a command does not end the chance to roll back.
  if (next && next->service == declared_.service && !takes_effect(*next)) return {};

  base::Status fits = schema_.check_data("the cluster", command.name, command.number);
  if (fits && next && !build_check_.skipped().schema) fits = check_fit(*next, declared_);
  return fits ? check_hooks(command) : fits;
}

// Returns false if the command must have no effect.
bool Machine::store_schema(Transaction& rows, const Command& command) {
  const std::string_view text = schema_in(command.payload);
  if (text.empty()) {
    if (binding_schema() != nullptr) return false;
    if (command.number > header().version) store().use_schema(std::nullopt);
    return true;
  }
  StoredSchema next = *parse_schema(text);
  if (!takes_effect(next)) return false;

  const TableId table = schema_.stored_schema();
  if (const std::optional<std::string> old = tables().seek(table, {}, lockstep::detail::Seek::last)) rows.erase(table, *old);
  rows.put(table, text, {});
  ASSERT(tables().size(table) == 1);
  commit(ChangeHistory::kNoMethod);  // a hook that fails must not take the schema with it

  for (const auto& [name, stored] : next.tables) {
    if (stored.kind != TableKind::unknown || stored.dropped_since != kNoVersion) continue;
    world_.observer.log(io::Level::warn, "the store has rows of a table that no build declares; declare it again, or drop() it",
                        {{"table", name}});
  }
  store().use_schema(std::move(next));
  report_schema();
  return true;
}

// --- edits --------------------------------------------------------------------------------------------

base::Status Machine::edit(Transaction& rows, const Command& command, std::string_view caller, std::string& answer) {
  using lockstep::detail::Outcome;
  const auto refuse = [&answer](const rpc::Status& why) {
    answer = answer_of(why);
    return base::Status();
  };
  lockstep::EditRequest request;
  if (binding_schema() == nullptr || !node::parse(request, command.payload)) return refuse(status_of(node::ErrorId::not_capable));
  if (alarms().is_active(etcdserverpb::CORRUPT)) return refuse(status_of(node::ErrorId::corrupt));

  lockstep::Write at(effects_);
  describe(at, caller, command.stamp);
  const RunningHandler which{
      .kind = "write", .name = kEditHandler, .caller = caller, .role = HandlerRole::method, .request = command.payload};
  const auto change_rows = [&] { return apply_edit(schema_, *binding_schema(), tables(), rows, request); };
  const auto if_disabled = []() -> Outcome { return lockstep::Error{lockstep::Code::failed_precondition, handler_disabled().message}; };
  const base::Result<Outcome> outcome = rows.run([&] { return run_watched(which, change_rows, if_disabled); }, at, true);
  if (!outcome) return base::fail(outcome.error());
  if (const auto* const error = std::get_if<lockstep::Error>(&*outcome))
    return refuse({static_cast<rpc::StatusCode>(error->code), error->message});
  if (outcome->index() != 0)
    return refuse(failure(rpc::StatusCode::failed_precondition, "a unique index is being filled; try again later"));

  // No handler has run that could notify a Condition.
  if (listener_ != nullptr && schema_.definition().condition_count > 0) listener_->on_all_changed();
  world_.observer.log(io::Level::warn, "an operator has edited rows", {{"rows", std::int64_t{request.rows_size()}}, {"called-by", caller}});
  return {};
}

}  // namespace service
