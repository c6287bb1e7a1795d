#include "core/service/state/version_keeper.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/service/evolution/comparison.h"
#include "core/service/state/drops.h"

namespace service::inline lockstep_internal {

bool VersionKeeper::is_frozen() const { return state_.has_alarm(etcdserverpb::CORRUPT); }

void VersionKeeper::report_schema() const {
  const StoredSchema* const stored = state_.stored_schema();
  if (handlers_.watch() != nullptr) handlers_.watch()->on_schema(stored != nullptr ? to_text(*stored) : "");
}

// --- versions that are too old ------------------------------------------------------------------------

std::uint64_t VersionKeeper::too_old_version() const {
  const std::uint64_t version = state_.header().version;
  return is_too_old(version, state_.stored_schema(), state_.declared_schema()) ? version : held_version_;
}

void VersionKeeper::look_ahead(std::string_view command) {
  const std::uint32_t oldest = state_.declared_schema().oldest_version;
  if (oldest <= 1 || state_.header().version >= oldest || too_old_version() != 0) return;
  const std::optional<Command> next = decode(command);
  if (next && next->kind == CommandKind::set_version && sets_too_old_version(*next)) held_version_ = next->number;
}

// A member that joins reads the log from its start. This build may have deleted the hooks up to its oldest version.
bool VersionKeeper::sets_too_old_version(const Command& command) const {
  const StoredSchema& declared = state_.declared_schema();
  const std::uint64_t version = state_.header().version;
  if (command.number <= version || command.name != declared.service) return false;
  const base::Result<StoredSchema> next = parse_schema(schema_in(command.payload));
  const auto is_deleted = [&](const NamedHook& hook) {
    return hook.version > version && hook.version <= declared.oldest_version && find_hook(state_.definition(), hook.name) == nullptr;
  };
  return is_too_old(command.number, next ? &*next : nullptr, declared) ||
         std::ranges::any_of(decode_hooks(command.payload).value_or(std::vector<NamedHook>()), is_deleted);
}

// --- checking a command -------------------------------------------------------------------------------

// The leader has made the command from its state, which other entries may have changed since.
bool VersionKeeper::takes_effect(const StoredSchema& next) const {
  const StoredSchema* const stored = state_.stored_schema();
  const std::uint64_t generation = stored != nullptr ? stored->generation : 0;
  return next.generation == generation + 1 && next.version >= state_.header().version && !is_frozen() &&
         !drop_obstacle(state_.schema(), state_.tables(), stored, next);
}

base::Status VersionKeeper::check(const Command& command, bool runs_hooks) const {
  const std::string_view text = schema_in(command.payload);
  const base::Result<StoredSchema> next = parse_schema(text);
  if (!text.empty() && (!next || next->version != command.number)) return state_.schema().foreign_command();
  // Such a command does not end the chance to roll back.
  if (next && next->service == state_.declared_schema().service && !takes_effect(*next)) return {};

  base::Status fits = state_.schema().check_data("the cluster", command.name, command.number);
  if (fits && next && !build_check_.skipped().schema) fits = check_fit(*next, state_.declared_schema(), SchemaAge::any);
  return fits && runs_hooks ? check_hooks(command) : fits;
}

base::Status VersionKeeper::check_hooks(const Command& command) const {
  const std::optional<std::vector<NamedHook>> hooks = decode_hooks(command.payload);
  if (!hooks) return state_.schema().foreign_command();
  for (const NamedHook& hook : *hooks) {
    if (hook.version > state_.header().version && find_hook(state_.definition(), hook.name) == nullptr)
      return state_.schema().missing_handler(hook.name);
  }
  return {};
}

// --- evaluating it ------------------------------------------------------------------------------------

// Returns false if the command must have no effect.
bool VersionKeeper::store_schema(EntryContext& entry) {
  const std::string_view text = schema_in(entry.command.payload);
  if (text.empty()) {
    if (state_.binding_schema() != nullptr) return false;
    if (entry.command.number > state_.header().version) state_.use_schema(std::nullopt);
    entry.rows.use_row_check(state_.row_check());
    return true;
  }
  StoredSchema next = *parse_schema(text);
  if (!takes_effect(next)) return false;

  const TableId table = state_.schema().stored_schema();
  if (const std::optional<std::string> old = state_.tables().seek(table, {}, lockstep::detail::Seek::last)) entry.rows.erase(table, *old);
  entry.rows.put(table, text, {});
  ASSERT(state_.tables().size(table) == 1);
  // The new options are the remedy for a migration that has stopped.
  if (const StoredSchema* const before = state_.stored_schema()) {
    for (const std::string& name : migrations_with_new_options(*before, next))
      state_.crash_tables().forget_crashes(entry.rows, "$" + name + ".fill");
  }
  handlers_.commit(entry);  // a hook that fails must not take the schema with it

  for (const auto& [name, stored] : next.tables) {
    if (stored.kind != TableKind::unknown || stored.dropped_since != kNoVersion) continue;
    entry.log(lockstep::LogLevel::warn, "the store has rows of a table that no build declares; declare it again, or drop() it",
              {{"table", name}});
  }
  state_.use_schema(std::move(next));
  entry.rows.use_row_check(state_.row_check());
  return true;
}

base::Status VersionKeeper::set_version(EntryContext& entry) {
  const Command& command = entry.command;
  Header& header = state_.changed_header();
  const std::uint64_t before = header.version;
  header.name = command.name;
  if (is_frozen() && (entry.earlier == nullptr || entry.earlier->keeps_work())) return {};
  if (!store_schema(entry) || command.number <= before) return {};  // two leaders may have proposed it

  if (entry.earlier == nullptr && !header.begun_tasks) header.begun_tasks.emplace();
  const std::vector<NamedHook> hooks = *decode_hooks(command.payload);
  for (const NamedHook& hook : hooks) {
    if (hook.version <= before) continue;
    header.version = hook.version;
    if (base::Status started = work_.start_hook(entry, hook.name); !started) return started;
    ++entry.step;
    handlers_.commit(entry);
  }
  header.version = command.number;
  entry.wakes_all = true;
  return {};
}

void VersionKeeper::ignore_tasks(EntryContext& entry) {
  Header& header = state_.changed_header();
  if (entry.command.number != header.version) return;
  if (!header.begun_tasks) {
    header.begun_tasks.emplace();
    std::string_view names = entry.command.payload;
    for (std::size_t end = 0; (end = names.find(' ')) != std::string_view::npos; names.remove_prefix(end + 1))
      header.begun_tasks->emplace(names.substr(0, end));
  }
  header.begun_tasks->erase(std::string(entry.command.name));
  entry.log(lockstep::LogLevel::warn, "an operator lets the service's next version begin before these tasks have finished",
            {{"tasks", entry.command.name}});
}

void VersionKeeper::forget_finished_tasks() {
  std::optional<std::set<std::string>>& begun = state_.changed_header().begun_tasks;
  if (!begun) return;
  const TableKeys& tables = state_.tables();
  std::erase_if(*begun, [&](const std::string& name) {
    // Levels before 20 have moved a failed task out of its table.
    const bool has_rows = tables.find(name) && tables.size(*tables.find(name)) > 0;
    return !has_rows && std::ranges::count(work_.earlier().list().failed(), name, &FailedWork::handler) == 0;
  });
}

}  // namespace service
