#include "apps/lib/hosting/evolution/upgrade_check.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "apps/lib/runs/progress_line.h"
#include "core/base/format.h"
#include "core/service/evolution/comparison.h"
#include "core/service/inspect/datum.h"
#include "core/service/inspect/row_json.h"
#include "core/service/leader/versions.h"
#include "core/service/state/function_check.h"
#include "core/service/state/migrations.h"

namespace hosting::evolution::inline lockstep_internal {

namespace {

constexpr std::uint64_t kShownProblemsMax = 20;

void print_line(const std::string& line) {
  base::println("{}", line);
  std::fflush(stdout);
}

// Without a terminal, as in a CI job, it prints a line every few seconds.
class CheckProgress {
 public:
  CheckProgress(std::string what, std::string_view unit) : what_(std::move(what)), unit_(unit), line_(what_, unit, true) {}

  void show(std::uint64_t done, std::uint64_t all) {
    line_.show(done, all);
    const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - began_;
    if (line_.is_shown() || elapsed < printed_at_ + std::chrono::seconds(5)) return;
    printed_at_ = elapsed;
    base::println(stderr, "{}", runs::progress_text(what_, done, all, unit_, elapsed.count()));
  }
  void clear() { line_.clear(); }

 private:
  const std::string what_;
  const std::string_view unit_;
  runs::ProgressLine line_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::chrono::duration<double> printed_at_{};
};

class UpgradeCheck final : private service::WorkObserver {
 public:
  UpgradeCheck(ScratchService& scratch, const std::vector<archive::Invariant>& invariants, LastReads& last_reads)
      : scratch_(scratch), invariants_(invariants), last_reads_(last_reads) {}

  base::Result<std::uint64_t> run(const service::BackupFile& backup) {
    progress_.emplace("copying", "rows");
    base::Status done = scratch_.open(backup, [this](std::uint64_t rows, std::uint64_t all) { progress_->show(rows, all); });
    if (!done) return base::fail(done.error());
    print_note(base::format("upgrading {} from version {} to {}", definition_.name, machine_.header().version, definition_.version));
    print_note(machine_.stored_schema() != nullptr ? "this build fits the stored schema"
                                                   : "warning: the backup has no stored schema, so a changed type may go unnoticed");
    if (const service::StoredSchema* const stored = machine_.stored_schema()) {
      for (const service::BreakingChange& one : doubtful_changes(*stored, machine_.declared_schema())) print_note("warning: " + one.change);
    }
    const std::map<std::string, std::size_t> before = row_counts();

    machine_.handlers().set_work_observer(this);
    done = decode_rows();
    // A migration could hide that a function has changed, or drop its index.
    if (done) done = compare_functions();
    if (done) done = check_samples();
    if (done) done = upgrade();
    if (done && handler_count_ > 0 && !has_wrong_function_) done = compare_functions();
    if (done) done = find_duplicates();
    if (done && !has_failed_work_) done = check_invariants();
    if (!done) return base::fail(done.error());
    print_counts(before);
    return problem_count_;
  }

 private:
  void print_note(const std::string& line) {
    progress_->clear();
    print_line(line);
  }

  void add_problem(const std::string& text) {
    if (++problem_count_ <= kShownProblemsMax) print_note("problem: " + text);
  }

  void on_read(std::size_t table, std::string_view key) override { last_reads_.add(table, key); }

  void on_work(const service::RunningHandler& handler, const std::string* error) override {
    ++handler_count_;
    if (seen_handlers_.emplace(handler.name).second) print_note("running " + std::string(handler.name));
    if (error != nullptr) {
      const std::string key = handler.key_text != nullptr ? "[" + handler.key_text(handler.key) + "]" : "";
      const std::string text = "the handler of " + std::string(handler.name) + key + " has failed: " + *error + "\n" + last_reads_.text();
      add_problem(text.substr(0, text.size() - 1));
      has_failed_work_ = true;
    }
    last_reads_.clear();
  }

  // `fault_at` returns what is wrong with a row, or an empty string.
  base::Status check_rows(const std::string& what, service::TableId table,
                          const std::function<base::Result<std::string>(const std::string& key)>& fault_at) {
    using lockstep::detail::Seek;
    const service::Tables& tables = machine_.tables();
    progress_.emplace(what, "rows");
    std::uint64_t count = 0;
    for (auto key = tables.seek(table, {}, Seek::at_or_after); key; key = tables.seek(table, *key, Seek::after)) {
      const base::Result<std::string> fault = fault_at(*key);
      if (!fault) return base::fail(fault.error());
      if (!fault->empty()) add_problem(*fault);
      if (base::Status stored = scratch_.end_turn_if_long(); !stored) return stored;
      progress_->show(++count, tables.size(table));
    }
    return {};
  }

  base::Status decode_rows() {
    const std::vector<service::TableInfo> catalog = service::catalog_of(machine_.schema());
    for (service::TableId id = 0; id < machine_.schema().own_table_count(); ++id) {
      const service::TableInfo& table = catalog[id];
      if (table.kind == service::TableKind::index || machine_.is_dropped(table.name)) continue;
      base::Status checked = check_rows("decoding " + table.name, id, [&](const std::string& key) -> base::Result<std::string> {
        const base::Result<std::optional<std::string_view>> value = machine_.row(id, key);
        if (!value) return base::fail(value.error());
        if (service::is_decodable(table.key, key) && service::is_decodable(table.value, **value)) return "";
        std::string text = R"(this build cannot read the row {"table":")" + table.name + "\"";
        service::append_json_member(text, "key", table.key, key);
        return text + "}";
      });
      if (!checked) return checked;
    }
    return {};
  }

  base::Status compare_functions() {
    progress_.emplace("comparing indexes and copies", "rows");
    for (service::FunctionCheck check(machine_); !check.is_over();) {
      const base::Result<std::string> fault = check.step();
      if (!fault) return base::fail(fault.error());
      if (!fault->empty()) add_problem(*fault);
      has_wrong_function_ = has_wrong_function_ || !fault->empty();
      if (base::Status stored = scratch_.end_turn_if_long(); !stored) return stored;
      progress_->show(check.visited_count(), check.row_count());
    }
    return {};
  }

  // A backup may have a migration that an earlier build has begun.
  base::Status check_samples() {
    for (const service::MigrationDefinition& migration : definition_.migrations) {
      const base::Result<std::string> fault = service::fault_in_samples(machine_, migration);
      if (!fault) return base::fail(fault.error());
      if (!fault->empty()) add_problem(service::changed_function_text(migration, *fault));
    }
    return {};
  }

  // Returns whether the next step may rely on keeps_indexes().
  base::Result<bool> check_kept_indexes() {
    service::KeptIndexCheck& check = machine_.kept_indexes();
    base::Result<bool> holds = check.advance();
    while (holds && check.has_rows_left()) {
      if (const base::Status stored = scratch_.end_turn_if_long(); !stored) return base::fail(stored.error());
      holds = check.advance();
    }
    for (const auto& [position, scan] : check.scans()) {
      if (!scan.fault.empty()) add_problem(scan.fault);
    }
    return holds;
  }

  base::Status print_finished_migrations() {
    for (const service::MigrationDefinition& migration : definition_.migrations) {
      if (!machine_.tables().contains(migration.state, lockstep::detail::kFillCompleteRow)) continue;
      if (!finished_migrations_.insert(migration.name).second) continue;
      const base::Result<std::optional<service::MigrationProgress>> progress = service::progress_of(machine_, migration);
      if (!progress) return base::fail(progress.error());
      if (*progress) print_note("the migration " + migration.name + " has finished: " + service::to_text((*progress)->counts));
    }
    return {};
  }

  // They are legal, but the author should learn of them while a rollback is possible.
  base::Status find_duplicates() {
    for (const lockstep::detail::IndexDefinition& index : definition_.indexes) {
      const lockstep::detail::TableDefinition& entries = definition_.tables[index.entries];
      if (!index.is_unique || machine_.is_dropped(entries.name)) continue;
      const service::Shape shape = entries.key_shape();
      std::string previous;
      std::string example;
      std::uint64_t count = 0;
      base::Status checked = check_rows("looking for duplicates in " + entries.name, index.entries, [&](const std::string& key) {
        const std::string index_key = key.substr(0, key.size() - service::second_of_pair(shape, key).value_or("").size());
        if (std::exchange(previous, index_key) == index_key && ++count == 1) example = entries.key_text(key);
        return std::string();
      });
      if (!checked) return checked;
      if (count > 0)
        print_note("warning: duplicates in the unique index \"" + entries.name + "\": " + std::to_string(count) + ", such as " + example);
    }
    return {};
  }

  // Afterwards no invariant could compare a dropped table with its copy.
  bool is_about_to_drop(const std::string& command) const {
    const service::Command decoded = *service::decode(command);
    return decoded.kind == service::CommandKind::set_version && decoded.number > machine_.header().version &&
           std::ranges::count(definition_.drops, decoded.number, &lockstep::detail::Drop::since) > 0;
  }

  // A task that has failed before the backup waits for an operator, and one that the author has exempted may never end.
  bool has_tasks() const {
    const std::vector<service::FailedWork> failed = machine_.work().failed();
    for (service::TableId id = 0; id < definition_.tables.size(); ++id) {
      if (std::ranges::count(definition_.endless_tasks, definition_.tables[id].name) > 0) continue;
      const auto is_in_it = [&](const service::FailedWork& work) { return work.parked && work.handler == definition_.tables[id].name; };
      if (definition_.tables[id].has_tasks && std::cmp_greater(machine_.tables().size(id), std::ranges::count_if(failed, is_in_it)))
        return true;
    }
    return false;
  }

  // Timers wait for time and outboxes for the outside, and the copy has neither.
  void discard_waiting_work(service::StoredSchema& next) {
    for (auto& [name, table] : next.tables) {
      if (!table.has_work() || table.discards_work || !next.is_dropped(name) || machine_.is_dropped(name)) continue;
      table.discards_work = true;
      const std::size_t count = machine_.tables().size(*machine_.tables().find(name));
      if (count > 0)
        print_note(base::format("warning: a cluster waits with version {} until \"{}\" is empty; its rows: {}", next.version, name, count));
    }
  }

  // As a leader does, it raises the version as soon as it may. nullopt: the upgrade is over or stuck.
  std::optional<std::string> next_command() {
    std::optional<service::StoredSchema> next = service::next_schema(machine_);
    if (next && !has_tasks()) discard_waiting_work(*next);
    const std::optional<service::DropObstacle> obstacle = next ? service::drop_obstacle(machine_, *next) : std::nullopt;
    if (next && !obstacle) return service::schema_command(machine_, *next);

    const std::optional<service::Deadline> timer = machine_.work().next(true);
    if (has_tasks() && timer && timer->at <= machine_.header().now) return encode(service::Command{service::CommandKind::tick, 0, 4});
    if (std::optional<std::string> command = service::next_upgrade_command(machine_)) return command;

    if (obstacle) add_problem("\"" + obstacle->table + "\" cannot be dropped: " + obstacle->reason);
    else if (!service::has_own_schema(machine_) || has_tasks()) add_problem("a hook or a task of the backup cannot run in this build");
    return std::nullopt;
  }

  base::Status upgrade() {
    progress_.emplace("running hooks, fills and tasks", "steps");
    while (!has_failed_work_) {
      std::optional<std::string> command = next_command();
      if (!command) break;
      if (service::decode(*command)->kind == service::CommandKind::set_version) {
        const base::Result<bool> holds = check_kept_indexes();
        if (!holds) return base::fail(holds.error());
        if (!*holds) break;
      }
      if (base::Status held = is_about_to_drop(*command) ? check_invariants() : base::Status(); !held) return held;
      const std::uint64_t version = machine_.header().version;
      if (base::Status applied = scratch_.apply(std::move(*command)); !applied) return applied;
      if (machine_.header().version > version) print_note("reached version " + std::to_string(machine_.header().version));
      if (base::Status read = print_finished_migrations(); !read) return read;
      progress_->show(handler_count_, 0);
    }
    for (const std::string& index : service::unstarted_indexes(machine_)) {
      add_problem("the index \"" + index + "\" would never be filled; give it since() a new version");
    }
    return {};
  }

  base::Status check_invariants() {
    for (const archive::Invariant& invariant : invariants_) {
      bool holds = false;
      const base::Result<lockstep::detail::Outcome> outcome = machine_.handlers().inspect(
          {"predicate", invariant.name}, [&](const lockstep::Read& at) { holds = invariant.holds(*machine_.schema().service(), at); });
      if (!outcome) return base::fail(outcome.error());
      const auto* const error = std::get_if<lockstep::Error>(&*outcome);
      const std::string text = "the invariant \"" + invariant.name +
                               (error != nullptr ? "\" fails: " + error->message : "\" does not hold") + "\n" + last_reads_.text();
      if (holds && lockstep::detail::is_success(*outcome)) print_note("the invariant \"" + invariant.name + "\" holds");
      else add_problem(text.substr(0, text.size() - 1));
      last_reads_.clear();
    }
    return {};
  }

  std::map<std::string, std::size_t> row_counts() const {
    std::map<std::string, std::size_t> counts;
    const service::Tables& tables = machine_.tables();
    for (service::TableId id = 0; id < tables.table_count(); ++id) {
      if (!service::is_internal_table(tables.name(id))) counts[tables.name(id)] = tables.size(id);
    }
    return counts;
  }

  void print_counts(std::map<std::string, std::size_t> before) {
    progress_->clear();
    base::println("\n{:30} {:>12} {:>12}", "table", "rows before", "rows after");
    for (const auto& [name, count] : row_counts()) {
      base::println(
          "{:30} {:12} {:>12}{}", name, before[name], machine_.is_dropped(name) ? "dropped" : std::to_string(count),
          machine_.declared_schema().find(name) == nullptr && !machine_.is_dropped(name) ? "  (this build does not declare it)" : "");
    }
    print_line("");
  }

  ScratchService& scratch_;
  service::Machine& machine_ = scratch_.machine();
  const lockstep::detail::Definition& definition_ = machine_.schema().definition();
  const std::vector<archive::Invariant>& invariants_;
  LastReads& last_reads_;

  std::optional<CheckProgress> progress_;
  std::set<std::string> finished_migrations_;
  std::set<std::string> seen_handlers_;
  std::uint64_t problem_count_ = 0;
  std::uint64_t handler_count_ = 0;
  bool has_failed_work_ = false;
  bool has_wrong_function_ = false;
};

}  // namespace

base::Result<std::uint64_t> check_upgrade(ScratchService& scratch, const service::BackupFile& backup,
                                          const std::vector<archive::Invariant>& invariants, LastReads& last_reads) {
  return UpgradeCheck(scratch, invariants, last_reads).run(backup);
}

}  // namespace hosting::evolution
