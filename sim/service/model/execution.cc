#include "sim/service/model/execution.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <variant>

#include "core/service/engine/cursor.h"
#include "lockstep/encoding.h"
#include "lockstep/migration.h"
#include "lockstep/text.h"

namespace sim::service::inline lockstep_internal {

namespace {

using lockstep::detail::Outcome;
using lockstep::detail::Seek;
using lockstep::detail::TableId;

// The service's tables use it until it is destroyed, which undoes all changes.
class MemoryTransaction final : public lockstep::detail::Rows {
 public:
  MemoryTransaction(Definition& definition, Tables& tables, const Moment& moment, bool may_write, Execution& execution)
      : definition_(definition), tables_(tables), moment_(moment), may_write_(may_write), execution_(execution) {
    definition_.run.rows = this;
  }
  MemoryTransaction(const MemoryTransaction&) = delete;
  MemoryTransaction& operator=(const MemoryTransaction&) = delete;
  ~MemoryTransaction() {
    std::reverse(undo_.begin(), undo_.end());
    apply_changes(undo_, tables_);
    definition_.run.rows = nullptr;
  }

 private:
  const std::string& name(TableId table) const { return definition_.tables[table].name; }
  Table& rows(TableId table) { return tables_[name(table)]; }

  std::size_t size(TableId table) override { return rows(table).size(); }
  bool contains(TableId table, std::string_view key) override { return rows(table).contains(key); }
  std::optional<std::string_view> get(TableId table, std::string_view key) override {
    const auto found = rows(table).find(key);
    return found == rows(table).end() ? std::nullopt : std::optional<std::string_view>(found->second);
  }
  std::optional<std::string_view> seek(TableId table, std::string_view key, Seek where) override {
    const Table& all = rows(table);
    const auto bound = where == Seek::last ? all.end() : where == Seek::after ? all.upper_bound(key) : all.lower_bound(key);
    const bool is_forward = where == Seek::at_or_after || where == Seek::after;
    if (bound == (is_forward ? all.end() : all.begin())) return std::nullopt;
    return (is_forward ? bound : std::prev(bound))->first;
  }
  void put(TableId table, std::string_view key, std::string_view value) override {
    const lockstep::detail::Shape shape = definition_.tables[table].value_shape();
    if (shape.prototype != nullptr) {
      const bool is_request = find_outbox(definition_, name(table)) != nullptr;
      if (parse_as(*shape.prototype, is_request ? lockstep::detail::decode_outbox_row(value)->request : std::string(value)) == nullptr) {
        execution_.bug =
            "a handler stores a row in \"" + name(table) +
            "\" that cannot be read again; a string is not UTF-8, a required field is not set, or messages are nested too deeply";
      }
    }
    change(table, key, std::string(value));
  }
  bool erase(TableId table, std::string_view key) override { return change(table, key, std::nullopt); }
  bool set_timer(TableId table, std::string_view key, std::optional<lockstep::Time> deadline) override {
    execution_.timers.emplace_back(name(table), key);
    return change(table, key, deadline ? std::optional(lockstep::detail::encode(*deadline)) : std::nullopt);
  }
  bool has_failed(TableId table, std::string_view key) override {
    const std::pair<std::string, std::string> work(name(table), key);
    return moment_.failed.contains(work) && std::ranges::count(execution_.timers, work) == 0;
  }
  void on_undecodable(TableId table) override {
    execution_.bug =
        "the table \"" + name(table) + "\" has a row that does not fit its types; a type has changed, or a string is not UTF-8";
  }
  void on_scanned(TableId table, const lockstep::detail::KeyRange& whole, const lockstep::detail::KeyRange& part) override {
    if (!whole.is_reversed) execution_.scans.push_back({name(table), whole, part});
  }

  // Returns whether the row existed.
  bool change(TableId table, std::string_view key, std::optional<std::string> value) {
    if (!may_write_) execution_.bug = "a const function changed the table \"" + name(table) + "\"";
    Change next{name(table), std::string(key), std::move(value)};
    std::optional<std::string> before = find_row(tables_, next.table, next.key);
    const bool existed = before.has_value();
    if (!existed && !next.value) return false;
    const int added = (next.value ? 1 : 0) - (existed ? 1 : 0);
    execution_.added_rows += added;
    execution_.added_bytes += added * std::ssize(key) + (next.value ? std::ssize(*next.value) : 0) - (before ? std::ssize(*before) : 0);
    if (definition_.tables[table].has_tasks) execution_.added_tasks[next.table] += added;
    undo_.push_back({next.table, next.key, std::move(before)});
    apply_changes({next}, tables_);
    execution_.changes.push_back(std::move(next));
    return existed;
  }

  Definition& definition_;
  Tables& tables_;
  const Moment& moment_;
  const bool may_write_;
  Execution& execution_;
  Changes undo_;
};

constexpr std::string_view kSimulatedException = "simulated bug ";

Execution run_handler(Definition& definition, Tables& tables, const Moment& moment, std::string_view caller, bool may_write,
                      const std::function<Outcome(lockstep::Write&, std::string& response)>& handler) {
  Execution out;
  lockstep::detail::Effects effects;
  effects.origin = moment.origin;
  lockstep::Write at(effects);
  at.caller = caller;
  at.version = moment.version;
  at.now = moment.now;
  at.index = moment.index;
  at.wall_time += moment.wall_time;
  auto agreed = definition.run.agreed.begin();
  for (const lockstep::detail::MigrationDefinition& migration : definition.migrations)
    *agreed++ = moment.agreed.contains(migration.name) ? moment.agreed.at(migration.name) : migration.declared;
  bool has_returned = false;
  MemoryTransaction transaction(definition, tables, moment, may_write, out);
  transaction.at = &at;
  Outcome outcome;
  const auto run = [&] {
    outcome = lockstep::detail::catch_exceptions([&] {
      Outcome returned = handler(at, out.answer.response);
      has_returned = true;
      return returned;
    });
  };
  if (moment.system_watch != nullptr) out.system_reads = moment.system_watch(moment.clock_shift, run);
  else run();

  if (transaction.interruption) {
    outcome = std::move(*transaction.interruption);
    has_returned = true;  // an exception after the interruption is its consequence
  }
  out.notified = std::move(effects.notified);
  if (lockstep::detail::is_success(outcome)) return out;
  Execution failed;
  failed.bug = out.bug;
  failed.system_reads = out.system_reads;
  failed.scans = out.scans;
  failed.is_skip = std::holds_alternative<lockstep::Skip>(outcome);
  failed.is_end = std::holds_alternative<lockstep::End>(outcome);
  if (const auto* const wait = std::get_if<lockstep::Wait>(&outcome)) failed.waits_for = wait->condition;
  if (const auto* const error = std::get_if<lockstep::Error>(&outcome)) {
    const bool is_valid = error->code >= lockstep::Code::cancelled && error->code <= lockstep::Code::unauthenticated;
    failed.answer.code = static_cast<std::uint8_t>(is_valid ? error->code : lockstep::Code::unknown);
    failed.error_message = error->message;
    const bool is_misuse = error->code == lockstep::Code::internal &&
                           (error->message.starts_with("lockstep: ") || error->message.starts_with(lockstep::detail::kExceptionText));
    failed.has_thrown = !has_returned && error->message.find(kSimulatedException) != std::string::npos;
    // The previous release had that bug, and this one fixes it.
    if (error->message.ends_with(lockstep::detail::kAwaitsFallbackText)) failed.has_thrown = true;
    if ((!has_returned || is_misuse) && !failed.has_thrown && failed.bug.empty()) failed.bug = error->message;
  }
  return failed;
}

}  // namespace

void throw_simulated_exception(const std::string& text) { throw std::runtime_error(std::string(kSimulatedException) + text); }

Execution execute(lockstep::Service& service, Tables& tables, const Moment& moment, const Call& call) {
  Definition& definition = lockstep::detail::definition_of(service);
  const lockstep::detail::Method& method = *find_method(definition, call.method->name);
  // A new cluster serves no call while it passes through the versions before the oldest.
  if (call.method->until <= moment.version || (definition.oldest_version > 1 && moment.version < definition.oldest_version)) {
    Execution retired;
    retired.answer.code = static_cast<std::uint8_t>(lockstep::Code::unimplemented);
    return retired;
  }
  const ::service::WatchedHandler watched(moment.watch, {method.is_write ? "write" : "read", method.name, call.caller, moment.entry});
  if (!method.cursor) {
    return run_handler(definition, tables, moment, call.caller, method.is_write,
                       [&](lockstep::Write& at, std::string& response) { return method.handler(at, *call.request, response); });
  }
  const std::unique_ptr<google::protobuf::Message> request(call.request->New());
  request->CopyFrom(*call.request);
  std::string moved;
  Execution execution = run_handler(definition, tables, moment, call.caller, false, [&](lockstep::Write& at, std::string& response) {
    definition.run.rows->tracks_scans = true;
    return run_cursor(method, at, *request, response, moved);
  });
  const bool has_moved = execution.answer.code == 0 && !execution.waits_for && !execution.is_end;
  execution.next_request = lockstep::detail::encode(has_moved ? *request : *call.request);
  return execution;
}

Execution execute_uncalled(lockstep::Service& service, Tables& tables, const Moment& moment,
                           const std::function<void(lockstep::Write&)>& handler) {
  Execution execution =
      run_handler(lockstep::detail::definition_of(service), tables, moment, {}, true, [&](lockstep::Write& at, std::string& /*response*/) {
        handler(at);
        return Outcome();
      });
  if (execution.answer.code != 0 && execution.bug.empty()) {
    execution.bug = "a handler that no client has called fails, and loses its changes: " + execution.error_message;
  }
  return execution;
}

Execution execute_reader(lockstep::Service& service, Tables& tables, const Moment& moment,
                         const std::function<void(const lockstep::Read&)>& reader) {
  return run_handler(lockstep::detail::definition_of(service), tables, moment, {}, false,
                     [&](lockstep::Write& at, std::string& /*response*/) {
                       reader(at);
                       return Outcome();
                     });
}

std::string result_text(const Call& call, const Execution& execution) {
  if (execution.waits_for) return "waits";
  if (execution.is_skip || execution.is_end) return execution.is_skip ? "skips" : "ends";
  const std::string text = answer_text(call, execution.answer);
  return execution.error_message.empty() ? text : text + " " + lockstep::detail::string_text(execution.error_message);
}

}  // namespace sim::service
