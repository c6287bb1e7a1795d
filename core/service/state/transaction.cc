#include "core/service/state/transaction.h"

#include <algorithm>
#include <exception>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/service/protocol.h"
#include "core/service/state/earlier/failed_list.h"
#include "core/service/state/row_fetch.h"
#include "io/work_list.h"
#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

using lockstep::detail::Outcome;

constexpr std::size_t kRowBytesMax = 64U << 20U;
constexpr std::size_t kErrorBytesMax = 2000;  // gRPC clients reject trailers above 8 KiB, and a byte may take three there

// An upper limit for the size of all changes in the log.
std::size_t logged_bytes(const Draft& draft) {
  constexpr std::size_t kChangePrefixBytesMax = 5;
  return draft.row_bytes() + kChangePrefixBytesMax * draft.changes().size();
}

lockstep::Error table_error(lockstep::Code code, const std::string& table, std::string_view why) {
  return {code, "lockstep: the table \"" + table + "\" " + std::string(why)};
}

}  // namespace

void make_sendable(lockstep::Error& error) {
  if (error.code < lockstep::Code::cancelled || error.code > lockstep::Code::unauthenticated) error.code = lockstep::Code::unknown;
  error.message = base::to_valid_utf8(std::string_view(error.message).substr(0, kErrorBytesMax));
}

lockstep::Error changed_by_read(const std::string& table) {
  return table_error(lockstep::Code::internal, table, "was changed by a read handler");
}

lockstep::Error undecodable_row(const std::string& table) {
  return table_error(lockstep::Code::internal, table,
                     "has a row that does not fit its types; a type has changed, or a string field is not UTF-8");
}

Transaction::Transaction(const Schema& schema, Draft& tables, io::Budget& budget, RowLossListener* loss_listener, const RowCheck* row_check,
                         WorkObserver* observer, HandlerWatch* watch, RowFetch* fetch)
    : schema_(schema),
      tables_(tables),
      budget_(budget),
      loss_listener_(loss_listener),
      row_check_(row_check),
      observer_(observer),
      watch_(watch),
      fetch_(fetch) {
  ASSERT(schema.definition().run.rows == nullptr);
  schema.definition().run.rows = this;
}

Transaction::~Transaction() {
  tables_.roll_back();
  schema_.definition().run.rows = nullptr;
}

base::Result<Outcome> Transaction::run(const std::function<Outcome()>& handler, lockstep::Write& its_at, bool may_write, ReadSet* reads) {
  at = &its_at;
  started_tasks_.clear();
  is_too_large = false;
  may_write_ = may_write;
  reads_ = reads;
  tracks_scans = reads != nullptr;
  Outcome outcome = lockstep::detail::catch_exceptions(handler);
  at = nullptr;
  may_write_ = true;
  reads_ = nullptr;
  tracks_scans = false;
  if (!status_) return base::fail(status_.error());
  if (interruption) outcome = *std::exchange(interruption, std::nullopt);
  if (auto* const error = std::get_if<lockstep::Error>(&outcome)) make_sendable(*error);
  if (!lockstep::detail::is_success(outcome)) tables_.roll_back();
  return outcome;
}

std::size_t Transaction::size(TableId table) {
  if (reads_ != nullptr) reads_->add_range(table, {}, std::nullopt);
  return tables_.size(table);
}

bool Transaction::contains(TableId table, std::string_view key) {
  if (reads_ != nullptr) reads_->add_row(table, key);
  budget_.pay(io::Work::operation);
  return tables_.contains(table, key);
}

// A handler reads how far a migration has come only to convert a row, whose value is the same before and after. Each step changes that
// progress, so it would wake all waiting calls.
bool Transaction::is_progress_row(TableId table, std::string_view key) const {
  return key == lockstep::detail::kFillProgressRow && table < schema_.own_table_count() && schema_.definition().tables[table].is_internal;
}

std::optional<std::string_view> Transaction::get(TableId table, std::string_view key) {
  if (reads_ != nullptr && !is_progress_row(table, key)) reads_->add_row(table, key);
  tables_.reserve_for(table, key);
  return read(table, key, fetch_ != nullptr);
}

std::optional<std::string_view> Transaction::read(TableId table, std::string_view key, bool may_abandon) noexcept {
  budget_.pay(io::Work::operation);
  ++read_count_;
  if (observer_ != nullptr && table < schema_.own_table_count()) observer_->on_read(table, key);
  if (watch_ != nullptr) watch_->set_reading(true);
  const base::Result<std::optional<std::string_view>> value =
      tables_.get(table, key, sought_key_ == key ? ReadKind::scan : ReadKind::lookup, !may_abandon);
  if (watch_ != nullptr) watch_->set_reading(false);
  if (value) return *value;

  const bool is_cold = may_abandon && value.error().code == base::Code::unavailable;
  if (is_cold && !want_cold_row(table, key)) return read(table, key, false);
  status_ = base::fail(value.error());
  has_lost_row = true;
  is_abandoned = is_cold;
  if (is_cold) return std::string_view();

  if (fetch_ != nullptr) std::exchange(fetch_, nullptr)->reset();
  if (loss_listener_ != nullptr) loss_listener_->on_row_lost(value.error());
  return std::string_view();
}

// No exception can leave a handler that is being left already, so it must get the true value.
bool Transaction::want_cold_row(TableId table, std::string_view key) {
  using lockstep::detail::Seek;
  if (std::uncaught_exceptions() > 0) return false;
  std::optional<RowFetch::Scan> scan;
  if (sought_key_ && sought_key_->ends_with(key)) {
    const auto& indexes = schema_.definition().indexes;
    const auto index = std::ranges::find(indexes, sought_table_, &lockstep::detail::IndexDefinition::entries);
    const bool is_by_index = index != indexes.end() && index->table == table;
    if (is_by_index || (sought_table_ == table && sought_key_ == key)) {
      const Seek onward = has_sought_backward_ ? Seek::before : Seek::after;
      scan = {sought_table_, *sought_key_, onward, is_by_index ? index->key_in : nullptr, read_count_};
    }
  }
  return fetch_->want(tables_.applied(), table, key, scan, budget_);
}

std::optional<std::string_view> Transaction::seek(TableId table, std::string_view key, lockstep::detail::Seek where) {
  budget_.pay(io::Work::operation);
  sought_key_ = tables_.seek(table, key, where);
  sought_table_ = table;
  has_sought_backward_ = where == lockstep::detail::Seek::before || where == lockstep::detail::Seek::last;
  if (observer_ != nullptr && sought_key_ && table < schema_.own_table_count()) observer_->on_read(table, *sought_key_);
  return sought_key_;
}

void Transaction::put(TableId table, std::string_view key, std::string_view value) noexcept {
  if (!may_write_) interrupt(changed_by_read(tables_.name(table)));
  if (table < schema_.own_table_count() && key.size() + value.size() > kRowBytesMax) {
    refuse(lockstep::Code::resource_exhausted, table, "cannot hold a row of more than 64 MiB");
    is_too_large = schema_.definition().reads_may_throw;
    if (is_too_large) return;
  }
  if (row_check_ != nullptr && (has_raw_values_ || !row_check_->accepts_serialized(table, value.size()))) {
    const std::string fault = row_check_->fault_in(table, value);
    if (!fault.empty()) refuse(lockstep::Code::internal, table, "cannot store a row that could not be read again: " + fault);
  }
  budget_.pay(io::Work::row_added);
  budget_.pay(io::Work::kilobyte, value.size() / 1024);
  tables_.put(table, key, value);
  if (!entry_limit_ || at == nullptr) return;
  check_outcome_size();
  const bool is_of_author = table < schema_.own_table_count() && !schema_.definition().tables[table].is_internal;
  if (!is_of_author || row_check_ == nullptr || !row_check_->lacks(table)) return;
  has_met_new_table_ = true;
  refuse(lockstep::Code::failed_precondition, table, "is new, and the cluster's schema lacks it; finish the upgrade before using it");
}

void Transaction::prepare_outcome(std::size_t used_bytes, const Limits& limits) {
  const std::size_t bytes_max = limits.entry_bytes_max;
  entry_limit_ = {bytes_max, logged_bytes(tables_) + bytes_max - std::min(used_bytes, bytes_max), limits.entry_memory_bytes_max,
                  tables_.memory_bytes()};
}

bool Transaction::exceeds_entry(std::size_t further_bytes) const {
  return entry_limit_ && logged_bytes(tables_) + further_bytes > entry_limit_->draft_bytes_max;
}

// A handler that may not be left by an exception can go on to twice the limits.
void Transaction::check_outcome_size() {
  if (at == nullptr || !entry_limit_) return;
  const EntryLimit& limit = *entry_limit_;
  const std::size_t memory_bytes = tables_.memory_bytes() - limit.earlier_memory_bytes;
  if (!exceeds_entry() && memory_bytes <= limit.memory_bytes_max) return;

  if (!interruption) {
    const rpc::Status why = exceeds_entry() ? outcome_too_large(limit.bytes_max) : changes_lack_memory(limit.memory_bytes_max);
    interrupt(lockstep::Error{lockstep::Code::resource_exhausted, why.message});
  }
  is_too_large = schema_.definition().reads_may_throw || logged_bytes(tables_) > limit.draft_bytes_max + limit.bytes_max ||
                 memory_bytes > 2 * limit.memory_bytes_max;
}

bool Transaction::erase(TableId table, std::string_view key) noexcept {
  if (!may_write_) interrupt(changed_by_read(tables_.name(table)));
  if (reads_ != nullptr) reads_->add_row(table, key);  // the result says whether the row existed
  budget_.pay(io::Work::row_added);
  const bool existed = tables_.erase(table, key);
  check_outcome_size();
  return existed;
}

bool Transaction::set_timer(TableId table, std::string_view key, std::optional<lockstep::Time> deadline) {
  FailedList(schema_, tables_).erase_timer(*this, tables_.name(table), key);
  const std::optional<std::string_view> before = get(table, key);
  if (lockstep::Time old; before && lockstep::detail::decode(*before, old)) {
    const Deadline timer{old, tables_.name(table), std::string(key)};
    if (!erase(schema_.deadlines(), key_of(timer))) unpark(timer);
  }
  if (!deadline) return erase(table, key);
  note_start(table);
  put(table, key, lockstep::detail::encode(*deadline));
  put(schema_.deadlines(), key_of({*deadline, tables_.name(table), std::string(key)}), {});
  return before.has_value();
}

void Transaction::note_start(TableId table) {
  if (table >= schema_.own_table_count()) return;
  const lockstep::detail::TableDefinition& own = schema_.definition().tables[table];
  if (own.has_tasks && !own.is_internal && std::ranges::count(started_tasks_, table) == 0) started_tasks_.push_back(table);
}

// Tasks::start() asks, and its handler relies on that task as on a new one.
bool Transaction::has_failed(TableId table, std::string_view key) {
  note_start(table);
  if (tables_.size(schema_.parked()) == 0) return false;
  Deadline timer{{}, tables_.name(table), std::string(key)};
  if (reads_ != nullptr) reads_->add_row(table, key);
  if (!lockstep::detail::decode(read(table, key, false).value_or(""), timer.at)) return false;
  const std::optional<Deadline> parked = find_parked(schema_, tables_, std::move(timer));
  return parked && is_failure(parked->reason);
}

void Transaction::remove(const Deadline& deadline) {
  erase(deadline.reason.empty() ? schema_.deadlines() : schema_.parked(), key_of(deadline));
  if (const std::optional<TableId> table = tables_.find(deadline.table)) erase(*table, deadline.key);
}

void Transaction::park(const Deadline& deadline) {
  ASSERT(!deadline.reason.empty());
  put(*tables_.find(deadline.table), deadline.key, lockstep::detail::encode(deadline.at));
  put(schema_.parked(), key_of(deadline), {});
}

void Transaction::unpark(const Deadline& work) {
  if (const std::optional<Deadline> parked = find_parked(schema_, tables_, work)) erase(schema_.parked(), key_of(*parked));
}

void Transaction::on_undecodable(TableId table) { interrupt(undecodable_row(tables_.name(table))); }

void Transaction::refuse(lockstep::Code code, TableId table, std::string_view why) {
  interrupt(table_error(code, tables_.name(table), why));
}

}  // namespace service
