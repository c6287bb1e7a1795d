// core/service/long/frozen_rows.h: the tables as a long read sees them, on a worker's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/key_cursor.h"
#include "core/base/result.h"
#include "lockstep/definition.h"
#include "storage/sqlite/backend.h"

namespace service::inline lockstep_internal {

// With a snapshot of the store from the same moment, this is one state.
struct FrozenState {
  std::vector<base::KeyMap> keys;  // by table
  std::uint32_t version = 0;
  lockstep::Time now;
  std::vector<lockstep::detail::MigrationOptions> agreed;
};

// Once the snapshot is interrupted or a row cannot be read, each use of a table leaves the handler.
class FrozenRows final : public lockstep::detail::Rows {
 public:
  using TableId = lockstep::detail::TableId;

  // All references outlive it. The definition's tables use it until it is destroyed.
  FrozenRows(const lockstep::detail::Definition& definition, const FrozenState& state, sqlite::Rows& store);
  FrozenRows(const FrozenRows&) = delete;
  FrozenRows& operator=(const FrozenRows&) = delete;
  ~FrozenRows() { definition_.run.rows = nullptr; }

  // An error is the disk's.
  const base::Status& status() const { return status_; }
  std::uint64_t operation_count() const { return operation_count_; }
  // Counts an operation, and now and then asks the snapshot. Returns false if the read must end.
  bool goes_on();

 private:
  void begin_operation();

  std::size_t size(TableId table) override;
  bool contains(TableId table, std::string_view key) override;
  std::optional<std::string_view> get(TableId table, std::string_view key) override;
  std::optional<std::string_view> seek(TableId table, std::string_view key, lockstep::detail::Seek where) override;
  void put(TableId table, std::string_view key, std::string_view value) override;
  bool erase(TableId table, std::string_view key) override;
  bool set_timer(TableId table, std::string_view key, std::optional<lockstep::Time> /*deadline*/) override { return erase(table, key); }
  bool has_failed(TableId /*table*/, std::string_view /*key*/) override { return false; }  // only writes ask
  void on_undecodable(TableId table) override;
  void on_scanned(TableId /*table*/, const lockstep::detail::KeyRange& /*whole*/, const lockstep::detail::KeyRange& /*part*/) override {}

  const lockstep::detail::Definition& definition_;
  const FrozenState& state_;
  sqlite::Rows& store_;
  std::vector<base::KeyMap::Cursor> cursors_;  // by table
  std::uint64_t operation_count_ = 0;
  base::Status status_;
};

}  // namespace service
