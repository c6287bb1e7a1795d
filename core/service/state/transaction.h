// core/service/state/transaction.h: the tables as one handler sees them. Its changes take effect together, or not at all.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/evolution/row_check.h"
#include "core/service/schema.h"
#include "core/service/state/deadlines.h"
#include "core/service/state/draft.h"
#include "core/service/state/observers.h"
#include "core/service/state/read_set.h"

namespace service::inline lockstep_internal {

class RowFetch;

// Gives a handler's error a valid code, and a text that a client can receive.
void make_sendable(lockstep::Error& error);
lockstep::Error changed_by_read(const std::string& table);
lockstep::Error undecodable_row(const std::string& table);

class RowLossListener {
 public:
  // A row cannot be read. The running handler, if there is one, has not been left yet.
  virtual void on_row_lost(const base::Error& error) = 0;

 protected:
  ~RowLossListener() = default;
};

class Transaction final : public lockstep::detail::Rows {
 public:
  // The service's tables use it until it is destroyed, which drops the changes that were not committed. The pointers may be null.
  // With `fetch`, a cold row abandons the transaction: its status becomes an error, and `is_abandoned` says that this is not the disk's.
  Transaction(const Schema& schema, Draft& tables, io::Budget& budget, RowLossListener* loss_listener = nullptr,
              const RowCheck* row_check = nullptr, WorkObserver* observer = nullptr, HandlerWatch* watch = nullptr,
              RowFetch* fetch = nullptr);
  ~Transaction();
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // Runs a handler. Unless the result is a success, it drops all changes. If `reads` is not null, it records what the handler reads. An
  // error is the disk's, and the member must stop.
  base::Result<lockstep::detail::Outcome> run(const std::function<lockstep::detail::Outcome()>& handler, lockstep::Write& its_at,
                                              bool may_write, ReadSet* reads = nullptr);
  // Returns the status of the functions below when they are called outside run().
  const base::Status& status() const { return status_; }

  // From now on, a put may have any bytes instead of a message that this process has serialized.
  void expect_raw_values() { has_raw_values_ = true; }
  void use_row_check(const RowCheck* row_check) { row_check_ = row_check; }
  // From now on, the changes are for an outcome, in an entry that has `used_bytes` already. A handler then fails if they exceed the
  // limits, or if the stored schema lacks their table.
  void prepare_outcome(std::size_t used_bytes, const Limits& limits);
  // Whether that entry would be too large with so many further bytes.
  bool exceeds_entry(std::size_t further_bytes = 0) const;
  // A handler has failed because the stored schema lacks its table.
  bool has_met_new_table() const { return has_met_new_table_; }

  // The author's tables in which the last handler has started a task.
  const std::vector<TableId>& started_tasks() const { return started_tasks_; }

  // The `noexcept` functions could leave the index or a cache half changed, so a lack of memory in them ends the process.
  std::size_t size(TableId table) override;
  bool contains(TableId table, std::string_view key) override;
  std::optional<std::string_view> get(TableId table, std::string_view key) override;
  std::optional<std::string_view> seek(TableId table, std::string_view key, lockstep::detail::Seek where) override;
  void put(TableId table, std::string_view key, std::string_view value) noexcept override;
  bool erase(TableId table, std::string_view key) noexcept override;
  bool set_timer(TableId table, std::string_view key, std::optional<lockstep::Time> deadline) override;
  bool has_failed(TableId table, std::string_view key) override;
  void on_undecodable(TableId table) override;
  void on_scanned(TableId table, const lockstep::detail::KeyRange& /*whole*/, const lockstep::detail::KeyRange& part) override {
    reads_->add_range(table, part.first, part.end);
  }
  // Removes work from its table and from its place, without reading the disk.
  void remove(const Deadline& deadline);
  // Sets that timer again, with its deadline. Requires: it has a reason to wait.
  void park(const Deadline& deadline);
  // Erases the work's row in `$parked`, if it has one.
  void unpark(const Deadline& work);

 private:
  std::optional<std::string_view> read(TableId table, std::string_view key, bool may_abandon) noexcept;
  bool want_cold_row(TableId table, std::string_view key);
  bool is_progress_row(TableId table, std::string_view key) const;
  void note_start(TableId table);
  void check_outcome_size();
  void refuse(lockstep::Code code, TableId table, std::string_view why);

  const Schema& schema_;
  Draft& tables_;
  io::Budget& budget_;
  bool may_write_ = true;
  bool has_raw_values_ = false;
  bool has_met_new_table_ = false;
  struct EntryLimit {
    std::size_t bytes_max = 0;
    std::size_t draft_bytes_max = 0;  // the same limit, in terms of logged_bytes()
    std::size_t memory_bytes_max = 0;
    std::size_t earlier_memory_bytes = 0;  // of the draft
  };
  std::optional<EntryLimit> entry_limit_;  // nullopt: the changes are for no outcome
  std::vector<TableId> started_tasks_;
  base::Status status_;
  ReadSet* reads_ = nullptr;
  RowLossListener* const loss_listener_;
  const RowCheck* row_check_;
  WorkObserver* const observer_;
  HandlerWatch* const watch_;
  RowFetch* fetch_;
  std::size_t read_count_ = 0;
  // These are of the last seek().
  std::optional<std::string> sought_key_;
  TableId sought_table_ = 0;
  bool has_sought_backward_ = false;
};

}  // namespace service
